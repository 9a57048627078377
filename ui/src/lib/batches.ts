/** A node refuses a window's calls while 16 are open, so a long list must leave room for the owner's commands. */
const AT_ONCE = 4;

/** Asks about each item, a few at a time. Stops early once the replies are no longer wanted. */
export async function inBatches<Item, Reply>(
  items: readonly Item[],
  ask: (item: Item) => Promise<Reply>,
  isWanted: () => boolean,
): Promise<Reply[]> {
  const replies: Reply[] = [];
  for (let first = 0; first < items.length && isWanted(); first += AT_ONCE) {
    replies.push(...(await Promise.all(items.slice(first, first + AT_ONCE).map(ask))));
  }
  return replies;
}
