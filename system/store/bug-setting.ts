// The setting `bug` selects a mutant of the store. It chooses the build, so no node ever sees it.
// Its value is the id of a mutant, or the path of a patch file.

const prefix = "bug=";
const pairsOf = (settings: string): string[] => settings.split(",").filter((pair) => pair !== "");

/** The bug that `NAME=VALUE,…` selects, or null. A later one wins. */
export function bugOf(settings = ""): string | null {
  const pair = pairsOf(settings).findLast((one) => one.startsWith(prefix));
  return pair?.slice(prefix.length).replaceAll(/%(?:25|2C|3D)/g, decodeURIComponent) ?? null;
}

/** The same settings with another bug, or with none. */
export function withBug(settings: string | undefined, bug: string | null): string {
  const others = pairsOf(settings ?? "").filter((pair) => !pair.startsWith(prefix));
  // A path may hold the signs that separate settings.
  return [...others, ...(bug === null ? [] : [prefix + bug.replaceAll(/[%,=]/g, encodeURIComponent)])].join(",");
}
