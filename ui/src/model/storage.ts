import { Preferences } from "./preferences.svelte";

export type PageStorage = Pick<Storage, "getItem" | "setItem" | "removeItem">;

/**
 * The part of `real` that belongs to one server's node. A draft may contain text from that server, so it must not
 * appear on another node's page.
 */
export function serverStorage(real: PageStorage, server: string): PageStorage {
  // A server's name has no slash, so no two servers share a key.
  const own = (key: string): string => `server/${server}/${key}`;
  return {
    getItem: (key) => real.getItem(own(key)),
    setItem: (key, value) => {
      real.setItem(own(key), value);
    },
    removeItem: (key) => {
      real.removeItem(own(key));
    },
  };
}

/**
 * Creates the in-memory storage for a practice run, which is lost when the page reloads. It starts with the theme and
 * motion preferences of the real storage, but with none of its drafts.
 */
export function practiceStorage(real: PageStorage): PageStorage {
  const items = new Map<string, string>();
  const storage: PageStorage = {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => items.set(key, value),
    removeItem: (key) => items.delete(key),
  };

  const { theme, motion } = new Preferences(real);
  const preferences = new Preferences(storage);
  preferences.theme = theme;
  preferences.motion = motion;
  return storage;
}
