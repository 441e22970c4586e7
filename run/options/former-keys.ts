// Stored plans and campaigns outlive the renaming of an option. Only this file knows the former keys.
const currentKeys: ReadonlyMap<string, string> = new Map([
  ["strike", "targets"],
  ["spare", "exclude"],
]);

/** Returns the fields of a stored plan, or the options of a stored campaign, under their current names. */
export const withCurrentKeys = <T extends object>(stored: T): T =>
  Object.fromEntries(Object.entries(stored).map(([key, value]) => [currentKeys.get(key) ?? key, value])) as T;
