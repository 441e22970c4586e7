// Stored plans and campaigns outlive the renaming of an option. Only this file knows the former keys.
export const currentKeys: ReadonlyMap<string, string> = new Map([
  ["strike", "targets"],
  ["spare", "exclude"],
  ["isolation", "consistency"],
]);

/** Minos no longer has this test-strength requirement. */
const deletedRequirement = "max_runner_lag_share";

function currentEntry([key, value]: [string, unknown]): [string, unknown] {
  if (key !== "requirements" || typeof value !== "object" || value === null || !(deletedRequirement in value))
    return [currentKeys.get(key) ?? key, value];
  const { [deletedRequirement]: _, ...requirements } = value;
  return [key, requirements];
}

/** Returns the fields of a stored plan, or the options of a stored campaign, under their current names. */
export const withCurrentKeys = <T extends object>(stored: T): T =>
  Object.fromEntries(Object.entries(stored).map(currentEntry)) as T;
