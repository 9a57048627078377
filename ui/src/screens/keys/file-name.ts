/** Keeps the whole name within the 80 characters that the app accepts for a server's file. */
const MAX_CLUSTER_LENGTH = 32;

/** Proposed name for a cluster's backup, such as `hearth-oak-street-2027-01-03-140509.hearthbackup`. */
export function clusterBackupName(cluster: string, nowMs: number, seat?: number): string {
  const parts = ["hearth", slugOf(cluster), seat === undefined ? "" : `seat${seat}`, timestamp(nowMs)];
  return `${parts.filter((part) => part !== "").join("-")}.hearthbackup`;
}

/** Proposed name for a backup of the SSV operator key. */
export function operatorBackupName(nowMs: number): string {
  return `ssv-operator-${timestamp(nowMs)}.json`;
}

/** Another operator may have named the cluster, so only ASCII letters and digits are kept. */
function slugOf(name: string): string {
  const withoutAccents = name.normalize("NFKD").replace(/\p{M}/gu, "");
  const words = withoutAccents.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  return words.join("-").slice(0, MAX_CLUSTER_LENGTH).replace(/-$/, "");
}

/** Local date and time. Hearth never overwrites a backup, so each one needs a new name. */
function timestamp(ms: number): string {
  const at = new Date(ms);
  const twoDigits = (part: number): string => String(part).padStart(2, "0");
  const date = [at.getFullYear(), at.getMonth() + 1, at.getDate()].map(twoDigits).join("-");
  const time = [at.getHours(), at.getMinutes(), at.getSeconds()].map(twoDigits).join("");
  return `${date}-${time}`;
}
