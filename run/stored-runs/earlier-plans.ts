// Converts the plans that earlier builds have stored, so that old runs, replay files and regressions still run. Every
// reader of a stored plan calls `convertedPlan` first. The file itself stays as it is.
//
// Most conversions keep the meaning of a plan. But a plan may ask for something that Minos does not have any more. That
// part is dropped, and `droppedPartsOf` names it: the bug of that run may have needed it, so a clean repeat is no proof
// of a fix.
import * as v from "valibot";
import { huntNemesisName } from "../../nemesis/index.js";
import { orDamage, parsedJson, readStoredText } from "./damage.js";

type Fields = Readonly<Record<string, unknown>>;

/** The format version of a stored plan. */
export const planVersion = 2;

/** A plan that a person has written has no version, and is never converted. */
const storedPlanSchema = v.looseObject({ version: v.literal(planVersion) });

/** With this threshold above 0, the clients of the built-in systems did unjudged work on scratch data. */
const removedThreshold = "housekeeping-every=";

const pairsOf = (thresholds: unknown): readonly string[] =>
  typeof thresholds === "string" ? thresholds.split(",") : [];

/** The thresholds of a stored plan, as `NAME=NUMBER,…`, without the removed one. Null if none is left. */
export function convertedThresholds(thresholds: string | null): string | null {
  const kept = pairsOf(thresholds).filter((pair) => !pair.startsWith(removedThreshold));
  return kept.length === 0 ? null : kept.join(",");
}

/** The parts of a stored plan that had an effect on its run, and that `convertedPlan` drops. */
export function droppedPartsOf({ thresholds, synced_copies: syncedCopies }: Fields): readonly string[] {
  const isDropped = (pair: string): boolean => pair.startsWith(removedThreshold) && pair !== `${removedThreshold}0`;
  const ofThresholds = pairsOf(thresholds)
    .filter(isDropped)
    .map((pair) => `the threshold ${pair}`);
  return syncedCopies === "on" ? [...ofThresholds, "the field synced_copies"] : ofThresholds;
}

/** Says which parts of the plan in this file are dropped. Null if there are none, or if the file holds no stored plan. */
export function describeDroppedParts(path: string): string | null {
  const stored = orDamage(() => parsedJson(readStoredText(path)));
  const parts = v.is(storedPlanSchema, stored) ? droppedPartsOf(stored) : [];
  return parts.length === 0 ? null : `${path} has ${parts.join(" and ")}, which Minos no longer has and leaves out`;
}

/** The plan as this build would have stored it. Anything that is not understood is left to the reader's validation. */
export function convertedPlan(stored: unknown): unknown {
  if (!v.is(storedPlanSchema, stored)) return stored;

  const { synced_copies: _, ...plan }: Record<string, unknown> = stored;
  if (typeof plan["thresholds"] === "string") plan["thresholds"] = convertedThresholds(plan["thresholds"]);
  if (plan["thresholds"] === null) delete plan["thresholds"];
  if (v.is(untypedScheduleSchema, plan["nemesis"])) plan["nemesis"] = convertedSchedule(plan["nemesis"]);
  return plan;
}

const listOfObjects = v.array(v.looseObject({}));

/** The `nemesis` of a plan from before schedules had a `type`. */
const untypedScheduleSchema = v.looseObject({
  name: v.string(),
  type: v.optional(v.undefined()),
  options: v.looseObject({ triggers: v.optional(listOfObjects), scenes: v.optional(listOfObjects) }),
  faults: listOfObjects,
});

/** The kinds of faults that only such a schedule can have. In a later one, these names are free for a system's own kinds. */
const currentKinds: ReadonlyMap<unknown, string> = new Map([
  ["fill-disk", "disk-full"],
  ["retry-storm", "duplicate-requests"],
  ["slow-disk", "slow-call"],
]);

function convertedSchedule(schedule: v.InferOutput<typeof untypedScheduleSchema>): Fields {
  const { name, options, faults } = schedule;
  const { triggers = [], scenes = [] } = options;
  const withCurrentKindIn = (field: string) => (fault: Fields) => ({
    ...fault,
    [field]: currentKinds.get(fault[field]) ?? fault[field],
  });

  // The faults of a simulated hunt, and any that come with triggers or scenes, have never waited for each other.
  const isOverlapping = name === huntNemesisName || triggers.length + scenes.length > 0;
  return {
    ...schedule,
    ...(isOverlapping && { type: "overlapping" }),
    options: triggers.length === 0 ? options : { ...options, triggers: triggers.map(withCurrentKindIn("do")) },
    faults: faults.map(withCurrentKindIn("kind")),
  };
}
