// Converts a replay file of version 1, which the first regressions hold. The file itself stays as it is. Its plan
// becomes one of version 2, which the reader of plans takes from there (run/stored-runs/earlier-plans.ts).
import * as v from "valibot";

const firstVersionSchema = v.looseObject({
  version: v.literal(1),
  plan: v.looseObject({
    floors: v.looseObject({}),
    mutant: v.nullish(v.string()),
    settings: v.nullish(v.string()),
    nemesis: v.looseObject({}),
  }),
});

const currentFields: ReadonlyMap<string, string> = new Map([
  ["calm_ms", "quiet_before_ms"],
  ["strikes", "target"],
]);

/** Renames these fields at any depth, since triggers and the steps of scenes have them too. */
function withCurrentFields(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(withCurrentFields);

  const entries = Object.entries(value);
  return Object.fromEntries(
    entries.map(([name, field]) => [currentFields.get(name) ?? name, withCurrentFields(field)]),
  );
}

/** The replay file in version 2. Anything that is not understood is left to the reader's validation. */
export function convertedReplay(stored: unknown): unknown {
  if (!v.is(firstVersionSchema, stored)) return stored;

  const { floors, mutant, settings, nemesis, ...unchanged } = stored.plan;
  const allSettings = [settings, mutant && `bug=${mutant}`].filter(Boolean).join(",");
  const plan = {
    ...unchanged,
    ...(allSettings !== "" && { settings: allSettings }),
    version: 2,
    requirements: floors,
    nemesis: withCurrentFields(nemesis),
  };
  return { fingerprints: [], ...stored, version: 2, plan };
}
