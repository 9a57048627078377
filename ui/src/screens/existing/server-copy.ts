// A node can only open keystores on its own computer, and the app never sends keys anywhere. So if the node runs on a
// server, the user copies their keystore folder there with a command.

const NAME = "hearth-keystores";
/** The folder on the server that keeps other users away from the copy. */
export const PRIVATE_FOLDER = `~/${NAME}`;
export const COPY_FOLDER = `${PRIVATE_FOLDER}/copy`;
/** The draft that remembers the original folder, which is copied again after the keys have been removed from it. */
export const ORIGIN_DRAFT = "keystores";

/** Whether a folder that the node reports is the copy. */
export function isServerCopy(folder: string | undefined): boolean {
  return folder?.endsWith(`/${NAME}/copy`) === true;
}

/**
 * The command that copies `folder` to the server at `[user@]host[:port]`. It deletes any earlier copy first, so that
 * the server only has what the folder has now.
 */
export function copyFolderCommand(folder: string, destination: string): string {
  const login = /^[\w.[][\w.@:[\]-]*$/.test(destination) ? destination : "USER@SERVER";
  const source = folder.trim().replace(/^-/, "./-") || "FOLDER";
  const prepare = `ssh ${quote(`ssh://${login}`)} 'rm -rf ${NAME}; mkdir -m 700 ${NAME}'`;
  return `${prepare}; scp -r ${quote(source)} ${quote(`scp://${login}/${NAME}/copy`)}`;
}

/** Quotes a word for a shell. A leading `~/` stays outside the quotes, so that it's still expanded. */
function quote(word: string): string {
  if (/^[\w~./:@-]+$/.test(word)) return word;
  const home = word.startsWith("~/") ? "~/" : "";
  return `${home}'${word.slice(home.length).replaceAll("'", String.raw`'\''`)}'`;
}
