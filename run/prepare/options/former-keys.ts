// Stored plans and campaigns outlive the renaming of an option. Only this file knows the former keys.
export const currentKeys: ReadonlyMap<string, string> = new Map([
  ["strike", "targets"],
  ["spare", "exclude"],
  ["isolation", "consistency"],
]);

/** Minos no longer has this test-strength requirement. */
const deletedFloor = "max_runner_lag_share";

function currentEntry([key, value]: [string, unknown]): [string, unknown] {
  if (key !== "floors" || typeof value !== "object" || value === null || !(deletedFloor in value))
    return [currentKeys.get(key) ?? key, value];
  const { [deletedFloor]: _, ...floors } = value;
  return [key, floors];
}

/** Returns the fields of a stored plan, or the options of a stored campaign, under their current names. */
export const withCurrentKeys = <T extends object>(stored: T): T =>
  Object.fromEntries(Object.entries(stored).map(currentEntry)) as T;
