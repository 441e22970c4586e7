// The store's settings are a text of the form `NAME=VALUE,NAME=VALUE`. One of them, `bug`, is special: it selects a
// mutant by its id (`bug=M14`) or by the path of a patch file (`bug=my-patch.json`). That decides which build runs, so
// the setting is removed before a node sees the others. This file reads and replaces it.

const prefix = "bug=";

/** A path may contain the characters that separate settings, so these are percent-encoded, as is "%" itself. */
const reservedCharacters = /[%,=]/g;
/** Matches the encoded forms of those three characters. */
const encodedCharacters = /%(?:25|2C|3D)/g;

/** Splits the settings into their `NAME=VALUE` pairs. */
const pairsOf = (settings: string): string[] => settings.split(",").filter((pair) => pair !== "");

/** The bug that the settings select, or null if they select none. If `bug` occurs twice, the later one wins. */
export function bugOf(settings = ""): string | null {
  const bugPair = pairsOf(settings).findLast((pair) => pair.startsWith(prefix));
  if (bugPair === undefined) return null;
  return bugPair.slice(prefix.length).replaceAll(encodedCharacters, decodeURIComponent);
}

/** Returns the same settings with another bug, or without any if `bug` is null. */
export function withBug(settings: string | undefined, bug: string | null): string {
  const pairs = pairsOf(settings ?? "").filter((pair) => !pair.startsWith(prefix));
  if (bug !== null) pairs.push(prefix + bug.replaceAll(reservedCharacters, encodeURIComponent));
  return pairs.join(",");
}
