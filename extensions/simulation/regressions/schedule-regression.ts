// The regression of the kind `schedule`: a simulated run, which the current build must pass, and which the known-bad
// build (a version of the system that still has the bug) must fail.
//
// A change of the system shifts the timing of a simulation, so the same faults may one day miss the code that had the
// bug. To notice such a miss, the regression also stores some events of the simulator's trace that its faults cause,
// such as a node receiving a snapshot, and both builds must still reach these events. If a build does not, the
// regression is ineffective, and `renewRegression` can hunt for a new schedule.
import { join, relative } from "node:path";
import * as v from "valibot";
import { messageOf, UsageError, plural } from "../../../common/index.js";
import type { TraceEvent } from "../../../cluster/index.js";
import { Trace } from "../cluster/index.js";
import { finalReadsOption, listOption, matches, type Plan } from "../../../run/index.js";
import { isPath, systemNamed, withKnownBad, type BuildChoice } from "../../../plan/index.js";
import { simulateAndJudge } from "../run/simulate-and-judge.js";
import {
  classesOf,
  formatFields,
  isOnlySmall,
  knownBadBuildOf,
  processorMsSince,
  readRegressionFile,
  regressionFields,
  seconds,
  suspicionOf,
  writeRegression,
  type Outcome,
  type RegressionDraft,
  type RegressionFile,
  type RegressionKind,
  type RegressionLocation,
  type RenewOptions,
} from "../../../campaign/index.js";
import { scenesIn, triggersIn, withWorkload } from "../shrink/plan-lists.js";
import { readReplayFile, replayOf, type ReplayFile } from "../replay/replay-file.js";
import { loadOf, defaultLoad } from "../hunt/hunt-plan.js";
import { huntFromBase } from "../hunt/hunt.js";
import { shrinkSimulation } from "../shrink/shrink-simulation.js";
import { findViolation, maxSeeds, shrinkMs } from "./seed-checks.js";
import { withoutFaults, faultsOf } from "../../../nemesis/index.js";
import { decidedBy, violatedBy } from "./violated.js";
import { deterministicOf } from "../systems.js";

const { withKnownBad: fieldsWithKnownBad, strings, integerFrom } = regressionFields;

/** A simulated run with its schedule of faults, in `replay.json`. */
const scheduleSchema = v.object({
  ...fieldsWithKnownBad,
  kind: v.literal("schedule"),
  /** The known-bad build must show a violation of one of these classes. */
  classes: strings,
  /**
   * The verdict that the current build must get. A shrunk run is often too small to be valid, for example because it
   * has no final reads. "no violation" also accepts an unknown verdict, if the run's small size is its only reason.
   */
  expect: v.picklist(["valid", "no violation"]),
  /**
   * How often each event of the simulation, such as `receive Prepare`, must at least occur in both builds. This shows
   * that the faults still reach the code that had the bug.
   */
  events: v.pipe(v.record(v.string(), integerFrom(1)), v.minEntries(1)),
});

type ScheduleFile = v.InferOutput<typeof scheduleSchema>;
export type ScheduleRegression = ScheduleFile & RegressionLocation & { readonly replay: ReplayFile };

export const scheduleKind: RegressionKind<ScheduleRegression> = {
  name: "schedule",
  read: (location) => ({
    ...readRegressionFile(scheduleSchema, location),
    replay: readReplayFile(join(location.folder, "replay.json")),
  }),
  requirementsOf: ({ known_bad: knownBad, classes, events }) => [
    { label: "known bad", text: `${knownBad}: ${classes.join(", ")}` },
    { label: "has to reach", text: Object.keys(events).join("; ") },
  ],
  perform: performSchedule,
  renewal: { whyNeeded: whyRenew, perform: renewRegression },
};

/** The trace events of a run, counted by name, such as `cut`, `receive Prepare` or `become leader, accept`. */
type Events = ReadonlyMap<string, CountedEvent>;

interface CountedEvent {
  readonly count: number;
  /** The kind of message, if the event concerns one. */
  readonly message?: string;
  /** The event is a message that was sent and did not arrive. */
  readonly isLoss?: boolean;
}

/** Runs a plan on a known-bad build, or on the current one for null, and counts the trace events. */
export async function tryPlan(basePlan: Plan, knownBad: string | null) {
  const plan = withKnownBad(basePlan, knownBad);
  const system = await systemNamed(plan.system, plan);
  const deterministic = await deterministicOf(system);
  const trace = new Trace(deterministic);
  const built: Plan = { ...plan, build: system.buildHash };
  const judged = await simulateAndJudge(built, system, deterministic, trace);

  const events = new Map<string, CountedEvent>();
  for (const event of trace.events()) {
    const { name, ...details } = describeEvent(event);
    if (name !== null) events.set(name, { ...details, count: countIn(events, name) + 1 });
  }
  return { judged, events };
}

const countIn = (events: Events, name: string): number => events.get(name)?.count ?? 0;

/** The events that are counted under their type alone. */
const eventsWithoutDetails: readonly TraceEvent["what"][] = [
  "start",
  "pause",
  "resume",
  "cut",
  "heal",
  "shape",
  "disk",
];

/** Names an event for counting. The name is null for an event that regressions ignore. */
function describeEvent(event: TraceEvent): Omit<CountedEvent, "count"> & { readonly name: string | null } {
  switch (event.what) {
    case "send": {
      const { kind } = event.message;
      return { name: event.fate === "sent" ? null : `send ${kind}: ${event.fate}`, message: kind, isLoss: true };
    }
    case "receive":
      return { name: `receive ${event.message.kind}`, message: event.message.kind };
    case "state":
      return { name: `become ${event.state.role}, ${event.state.phase}` };
    case "crash":
      // `batch` says what became of a write that was not yet durable at the crash: it was kept, torn or lost.
      return { name: event.batch === undefined ? "crash" : `crash, batch ${event.batch}` };
    default:
      return { name: eventsWithoutDetails.includes(event.what) ? event.what : null };
  }
}

/**
 * Checks the regression: the current build must pass, the known-bad build must fail, and both must reach its events.
 */
async function performSchedule(regression: ScheduleRegression): Promise<Outcome> {
  const { plan } = regression.replay;
  const current = await tryPlan(plan, null);
  const { verdict } = current.judged;
  const [violation] = verdict.violations;
  if (verdict.valid === false) {
    if (violation === undefined)
      throw new Error("expected a violation in a verdict that is not valid, but its list of violations is empty");
    return violatedBy(violation, current.judged);
  }

  if (suspicionOf(verdict) !== null) return { kind: "suspect", why: verdict.summary, ...decidedBy(current.judged) };
  if (verdict.valid === "unknown" && !(regression.expect === "no violation" && isOnlySmall(verdict)))
    return { kind: "undecided", why: verdict.summary, ...decidedBy(current.judged) };

  const why =
    describeMissingEvents("the current build", current.events, regression.events) ??
    (await whyKnownBadPasses(regression));
  return why === null
    ? { kind: "passed", why: `${regression.known_bad} is still detected` }
    : { kind: "ineffective", why };
}

/** Why the known-bad build does not show the bug as it should, or null if it does. */
async function whyKnownBadPasses(regression: ScheduleRegression): Promise<string | null> {
  const { known_bad: name, replay, classes, events } = regression;
  // The run of the known-bad build, or else the message that says why it could not be made.
  const bad = await tryPlan(replay.plan, knownBadBuildOf(regression)).catch(messageOf);
  if (typeof bad === "string") return `its known-bad build ${name} cannot be built or run: ${bad}`;
  const { valid, violations, summary } = bad.judged.verdict;
  if (valid !== false) return `its known-bad build ${name} is not detected any more: ${summary}`;
  if (!violations.some((violation) => matches({ classes }, violation)))
    return `its known-bad build ${name} shows ${violations[0]?.class ?? "nothing"}, and not ${classes.join(" or ")}`;
  return describeMissingEvents(`its known-bad build ${name}`, bad.events, events);
}

/** Says which of the required events a build has not reached often enough, or returns null if it has reached all. */
function describeMissingEvents(
  buildName: string,
  reached: Events,
  wanted: ScheduleRegression["events"],
): string | null {
  const lacking = Object.entries(wanted).filter(([name, min]) => countIn(reached, name) < min);
  if (lacking.length === 0) return null;
  const descriptions = lacking.map(([name, min]) => `"${name}" ${countIn(reached, name)} of ${min} times`);
  return `${buildName} does not reach the required events: ${descriptions.join(", ")}`;
}

/**
 * A kind of message, such as a heartbeat, is background traffic if it is received more than this share as often as the
 * most frequent kind. It comes with or without the bug, so a regression does not require it.
 */
const backgroundShare = 0.1;

/**
 * Chooses the events that a new regression requires, from three runs: of the current build, of the known-bad build,
 * and of the current build without faults. The best events are those that both builds reach only with the faults. If
 * there are none, it takes those that the faults make more frequent, and as a last resort any that both builds reach.
 */
function eventsToReach(current: Events, knownBad: Events, faultless: Events): ScheduleRegression["events"] {
  const receivedByKind = new Map<string, number>();
  for (const { message, isLoss, count } of current.values()) {
    if (message !== undefined && isLoss !== true) receivedByKind.set(message, count);
  }
  const backgroundCount = backgroundShare * Math.max(0, ...receivedByKind.values());
  const isBackground = (name: string): boolean =>
    (receivedByKind.get(knownBad.get(name)?.message ?? "") ?? 0) > backgroundCount;

  const countInBoth = (name: string): number => Math.min(countIn(current, name), countIn(knownBad, name));
  const common = [...knownBad.keys()].filter((name) => countInBoth(name) > 0 && !isBackground(name));
  /** Requires each of the events `names` at least `minOf(name)` times. */
  const required = (names: readonly string[], minOf: (name: string) => number): ScheduleRegression["events"] =>
    Object.fromEntries(names.toSorted().map((name) => [name, minOf(name)]));

  const onlyWithFaults = common.filter((name) => !faultless.has(name));
  if (onlyWithFaults.length > 0) {
    // Which messages are lost depends on the exact timing, so the event of a lost message may vanish with any change of
    // the system. Such events are required only if there are no others.
    const stable = onlyWithFaults.filter((name) => knownBad.get(name)?.isLoss !== true);
    return required(stable.length > 0 ? stable : onlyWithFaults, () => 1);
  }

  const moreWithFaults = common.filter((name) => countInBoth(name) > countIn(faultless, name));
  if (moreWithFaults.length > 0) return required(moreWithFaults, (name) => countIn(faultless, name) + 1);
  return required(common, () => 1);
}

/**
 * The plan without its faults, whose events are compared with the original's to see which of them the faults cause.
 * If the plan has no faults, its operations must cause the bug, so they are removed instead.
 */
function quietPlanOf(plan: Plan): Plan {
  const { triggers: _triggers, scenes: _scenes, ...options } = plan.nemesis.options;
  const needsFaults = [faultsOf(plan.nemesis), triggersIn.of(plan), scenesIn.of(plan)].some((list) => list.length > 0);
  const quiet = { ...plan, nemesis: withoutFaults({ ...plan.nemesis, options }) };
  return needsFaults ? quiet : withWorkload(quiet, { [listOption]: [], [finalReadsOption]: false });
}

/** Creates a schedule regression. `from` names the run in errors. Throws UsageError if it would not detect its bug. */
export async function createScheduleRegression(from: string, plan: Plan, knownBad: string): Promise<RegressionDraft> {
  const cpu = process.cpuUsage();
  const current = await tryPlan(plan, null);
  const { verdict } = current.judged;
  if (verdict.valid !== true && !isOnlySmall(verdict))
    throw new UsageError(
      `the system does not pass ${from}: ${verdict.summary}`,
      verdict.valid === false
        ? "leave out --known-bad for a regression that is red until the fix, or fix the bug first"
        : "a regression needs a run that is valid on the current build; hunt with another seed, and add that run",
    );

  const bad = await tryPlan(plan, knownBad);
  const { valid, violations, summary } = bad.judged.verdict;
  if (valid !== false)
    throw new UsageError(
      `${from} shows no violation on the known-bad build ${knownBad}: ${summary}`,
      "pass --known-bad a build on which this run fails",
    );
  const tookMs = processorMsSince(cpu);

  const quiet = await tryPlan(quietPlanOf(plan), null);
  const events = eventsToReach(current.events, bad.events, quiet.events);
  if (Object.keys(events).length === 0)
    throw new UsageError(
      `${from} reaches no event that both builds have in common, so Minos could not tell later whether it still tests the bug`,
      "hunt with another seed, and add that run",
    );

  const replay = replayOf(bad.judged);
  // Store a module's path relative to the working directory, because an absolute one would work only here.
  const system = isPath(plan.system) ? relative(process.cwd(), plan.system) : plan.system;
  const file: ScheduleFile = {
    ...formatFields,
    kind: "schedule",
    title: summary,
    known_bad: knownBad,
    classes: [...classesOf({ violations })],
    expect: verdict.valid === true ? "valid" : "no violation",
    events,
    took_ms: tookMs,
  };
  return { file, run: { ...replay, plan: { ...replay.plan, system } }, runFile: "replay.json" };
}

/**
 * Why the regression no longer detects its bug, or null if it needs no new schedule. A regression that the current
 * build fails needs none: the system has to be fixed.
 */
async function whyRenew(regression: ScheduleRegression): Promise<string | null> {
  const outcome = await performSchedule(regression);
  return outcome.kind === "ineffective" ? outcome.why : null;
}

/**
 * Replaces the schedule of an ineffective regression: hunts the known-bad build again, shrinks the failing run, and
 * writes it to the regression's folder. Throws UsageError if the bug is not found, or if the current build fails.
 */
async function renewRegression(regression: ScheduleRegression, options: RenewOptions): Promise<RegressionFile> {
  const { name, folder, replay, known_bad: storedKnownBad, title } = regression;
  const { huntMs, signal, onProgress } = options;
  const knownBad = knownBadBuildOf(regression);
  const bad = withKnownBad<BuildChoice>({ system: replay.plan.system }, knownBad);
  const system = await systemNamed(bad.system, bad);
  const deterministic = await deterministicOf(system);
  const base = { system, deterministic, ...defaultLoad, ...loadOf(replay.plan), settings: bad.settings };

  const seeds = { first: replay.plan.seed + 1, count: maxSeeds };
  let runs = 0;
  const onRun = (): void => {
    runs += 1;
    onProgress(`${name}: ${plural(runs, "run")}`);
  };
  const found = await findViolation(huntFromBase(base), seeds, huntMs, signal, onRun);
  if (found === null)
    throw new UsageError(
      `${name}: a search of ${seconds(huntMs)} found no violation on the known-bad build ${storedKnownBad}`,
      "search longer with a larger --budget",
    );

  const { plan } = found;
  const shrunk = await shrinkSimulation({
    ...found,
    limitMs: shrinkMs,
    onProgress: ({ tried }) =>
      onProgress(`${name}: seed ${plan.seed} shows it; made smaller in ${plural(tried, "try", "tries")}`),
  });
  const small = { ...(shrunk?.judged.plan ?? plan), system: replay.plan.system };
  const renewed = await createScheduleRegression(`seed ${plan.seed}`, small, knownBad);
  const file = { ...renewed.file, known_bad: storedKnownBad, title };
  writeRegression(folder, { ...renewed, file });
  return file;
}
