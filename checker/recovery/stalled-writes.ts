// Turns the stalls that are left at the end of a run (write-stalls.ts) into symptoms: at most one for each group.
import { outlastsBound, type Streak } from "./streaks.js";
import { describeGroup, describeKeys, firstFaultNs, symptomOfStreaks } from "./symptom.js";
import type { RecoveringRun, Symptom } from "./symptom.js";
import { WriteStalls, type Written } from "./write-stalls.js";

/** Finds the groups, keys and functions that accepted no write for the recovery bound, and never again. */
export function findStalledWrites(run: RecoveringRun, skippedGroups: ReadonlySet<number>): readonly Symptom[] {
  const effectOf = (name: string) => run.signatures?.[name]?.effect;
  const stalls = new WriteStalls({ ...run, reads: run.setup?.declared?.reads, effectOf });
  const faultNs = firstFaultNs(run);
  // Writes that have failed from the start point to the client or to the set-up, and the check of vacuity reports them.
  const hasNeverWorked = ({ subject, hadWorked, beganNs }: Streak<Written>): boolean =>
    !hadWorked && (subject.key === undefined || beganNs < faultNs);
  const lasting = stalls
    .suspects()
    .filter((stall) => !skippedGroups.has(stall.subject.group) && !hasNeverWorked(stall))
    .filter((stall) => outlastsBound(stall, run.history, run));
  // A stall of a group or a key also makes functions fail, so those would only repeat it.
  if (lasting.length === 0 && skippedGroups.size === 0) return symptomsOfFunctions(stalls, run);

  return [...Map.groupBy(lasting, ({ subject }) => subject.group)].map(([group, ofGroup]) => {
    const ofWholeGroup = ofGroup.filter(({ subject }) => subject.key === undefined);
    const shown = ofWholeGroup.length > 0 ? ofWholeGroup : ofGroup;
    const keys = shown.flatMap(({ subject }) => (subject.key === undefined ? [] : [subject.key]));

    const ofKeys = keys.length === 0 ? "" : ` of ${describeKeys(keys)}`;
    const symptom = symptomOfStreaks(`${describeGroup(group, run)} accepted no write${ofKeys}`, shown, run);
    const doubt = symptom.doubt ?? whyNotProved(shown, stalls);
    return { ...symptom, shape: keys.length === 0 ? "writes" : "key-writes", key: keys[0] ?? null, doubt };
  });
}

/** A function that fails in a way that it did not before the first fault is suspicious, but never a certain violation. */
function symptomsOfFunctions(stalls: WriteStalls, run: RecoveringRun): readonly Symptom[] {
  return stalls
    .stuckFunctions()
    .map((streak) => symptomOfStreaks(`the system accepted no ${streak.subject}`, [streak], run))
    .filter(({ doubt }) => doubt === null)
    .map((symptom) => ({ ...symptom, shape: "writes", key: null, doubt: "it may refuse one function by design" }));
}

function whyNotProved(shown: readonly Streak<Written>[], stalls: WriteStalls): string | null {
  const proved = shown.filter((stall) => stalls.isProved(stall));
  if (proved.length === 0) return "so few tries may all fail by chance";

  const unanswered = proved.filter((stall) => stalls.isProved(stalls.sinceLastAnswer(stall)));
  if (unanswered.length === 0) return "other writes were answered meanwhile, although without an effect";
  return unanswered.some(({ hadWorked }) => hadWorked) ? null : "no such write had ever succeeded";
}
