// Works out what a hunt on real nodes can choose from: the sizes of the cluster, the sets of workloads that can share
// one, the families of faults that each workload allows at each size, and the highest speed. Every combination is
// prepared once here, so one that the system refuses is dropped before it can cost a run. `scheduler.ts` then chooses
// among them.
import { defaultIsolation, isolationLevelNamed, implies } from "../../checker/index.js";
import { hasOneNode, overheadMsOn, type System } from "../../cluster/index.js";
import {
  allFamilies,
  exploredFamilies,
  familiesOf as familiesOfTrial,
  isBackToBack,
  trialsIn,
  weightIn,
  type FaultFamily,
} from "../../nemesis/index.js";
import { sourceOf, testOf, withParkedBugs, workloadsOf, type ClusterSettings } from "../../plan/index.js";
import {
  hasOwnRule,
  highestSpeed,
  prepare,
  scheduleLimits,
  workloadSets,
  type OptionValues,
  type PreparedTest,
  type Test,
} from "../../run/index.js";
import { partsOf, weightsOf, formOf, type Workload } from "../../workloads/index.js";
import type { Pair } from "../record/header.js";
import { traitsOf, type SystemTraits } from "../record/system-traits.js";
import type { Choice, FamilyTraits } from "./turns.js";
import { codeUnderTest } from "../repro/code-under-test.js";

/** The fields of a plan that change with the size of the cluster. An absent one keeps the value of the plan. */
interface Size {
  readonly nodes?: number;
  readonly replication?: number;
  /** The number of clients for a run with a single workload. Several workloads get theirs by the number of nodes. */
  readonly concurrency?: number;
}

export interface HuntChoice extends Choice {
  readonly size: Size;
}

/** What a hunt on real nodes can choose from. */
export interface RealHunt {
  /** The test with the user's options, before anything is chosen. */
  readonly prepared: PreparedTest;
  readonly traits: SystemTraits;
  /** The first choice has the system's default size and its default workload, if those work together. */
  readonly choices: readonly HuntChoice[];
  /** The options that the user has given, and that the hunt therefore leaves as they are. */
  readonly pinned: Readonly<Record<"workload" | "nemesis" | "speed" | "thresholds", boolean>>;
  /** The families of all choices. */
  readonly families: readonly FaultFamily[];
  /** The user's speed, or else the highest one that the system allows. */
  readonly speed: number;
  /** Whether the system has promised to be safe at that speed. If not, no violation counts there. */
  readonly isSpeedPromised: boolean;
  /** The lengths of a run's load (`run-length.ts`). All are equal if the hunt may not change it. */
  readonly timeLimits: Readonly<Record<"minMs" | "shortMs" | "longMs" | "maxMs" | "singleNodeMs", number>>;
  /** The system's own rate of operations, which no run exceeds. Null if the hunt may not change the rate. */
  readonly fullRatePerS: number | null;
  /** The system's own number of keys. Null if the hunt may not change it. */
  readonly fullKeys: number | null;
  /** Identifies the system's code or version, so that a resume can tell whether it has changed. */
  readonly build: string | null;
}

/**
 * The shortest load to which a hunt reduces a run. Below this, Minos would waive the run's minimums of test strength,
 * and a valid verdict would mean less.
 */
const minTimeLimitMs = 20_000;
/** In this time, a fast system gets through several trials of each of its run's families. */
const shortTimeLimitMs = 100_000;
const longTimeLimitMs = 180_000;
const singleNodeTimeLimitMs = 45_000;
/** The boot of a deployment costs as much as several trials, and a new cluster of it would hardly differ from the old one. */
const timeLimitOfDeploymentMs = 600_000;
/** A run may be this many times as long as usual, so that it fills the rest of its hunt. */
const maxStretch = 1.5;
/**
 * A run lasts this many election timeouts, so that a slow system gets through enough trials to pay for its boot. The last run
 * of a hunt may be shorter.
 */
const electionTimeoutsPerRun = { min: 6, usual: 36 };
/**
 * The limits of the load are at least these multiples of a cluster's boot and teardown. Where a boot takes minutes, so
 * does the return of a node, and a shorter run would not get through one trial.
 */
const overheadsPerRun = { min: 1.5, short: 3, long: 4 };

/** Each of the user's `options` holds for all runs. Throws what `minos run` would throw with them. */
export async function realHuntOf(options: OptionValues, cluster: ClusterSettings = {}): Promise<RealHunt> {
  const test = await testOf({ flags: { nemesis: "explore", ...options }, file: null }, cluster);
  const prepared = withParkedBugs(await prepare(test), options.known_bugs);
  const { plan } = prepared;

  // Only the families of a search are made for any speed. Faults that the user has named keep the normal one.
  const isSearch =
    isBackToBack(plan.nemesis) && trialsIn(plan.nemesis).every(({ may_miss: mayMiss }) => mayMiss === true);
  const { factor: maxSpeed, isPromised: isSpeedPromised } = await highestSpeed(prepared);
  // A correct rule that counts seconds would fail in each faster run, and so keep the hunt from passing.
  const speed = options.speed ?? (isSearch && !hasOwnRule(prepared.workload) ? maxSpeed : 1);
  const timeLimits = timeLimitsFor(prepared, options, options.speed ?? 1);
  const context = { test: { ...test, speed }, prepared, options, timeLimitMs: timeLimits.minMs };

  const outcomes = await Promise.allSettled(
    sizesFor(prepared, options).map(([size, weight]) => choicesOfSize(context, size, weight)),
  );
  const choices = outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? outcome.value : []));
  const refusal = outcomes.find((outcome) => outcome.status === "rejected");
  if (choices.length === 0) throw refusal?.reason;

  const familiesByName = new Map(choices.flatMap(({ families }) => families.map((family) => [family.name, family])));
  return {
    prepared,
    traits: traitsOf(await scheduleLimits(prepared)),
    choices,
    pinned: {
      workload: options.workload !== undefined,
      nemesis: options.nemesis !== undefined,
      speed: options.speed !== undefined,
      thresholds: options.thresholds !== undefined,
    },
    families: [...familiesByName.values()],
    speed,
    isSpeedPromised,
    timeLimits,
    fullRatePerS: options.rate_per_s === undefined && plan.rate_per_s !== "max" ? plan.rate_per_s : null,
    fullKeys: options.keys === undefined ? plan.keys : null,
    build: (await codeUnderTest([plan])).id,
  };
}

function timeLimitsFor(prepared: PreparedTest, options: OptionValues, speed: number): RealHunt["timeLimits"] {
  const { plan, system, workload } = prepared;
  // Back-to-back trials begin whenever the system serves again, and so fit any time limit. Any others need the
  // limit for which they were scheduled, so the hunt must keep it.
  const fixedMs = options.time_limit_ms ?? (isBackToBack(plan.nemesis) ? null : plan.time_limit_ms);
  if (fixedMs !== null)
    return { minMs: fixedMs, shortMs: fixedMs, longMs: fixedMs, maxMs: fixedMs, singleNodeMs: fixedMs };

  // The times of the prepared system are those of the plan's speed.
  const electionTimeoutMs = (system.timing.electionTimeoutMs * (plan.speed ?? 1)) / speed;
  const forElectionsMs = (count: number, maxMs: number): number =>
    Math.min(maxMs, Math.round(count * electionTimeoutMs));
  const forWorkloadMs = workload.minTimeLimitMsOf?.(plan.workload.options) ?? 0;
  const overheadMs = overheadMsOn(prepared.on);
  const isDeployment = sourceOf(plan).fixesNodes === true;
  const longMs = Math.max(
    isDeployment ? timeLimitOfDeploymentMs : longTimeLimitMs,
    forWorkloadMs,
    overheadsPerRun.long * overheadMs,
  );
  return {
    minMs: Math.max(
      minTimeLimitMs,
      forElectionsMs(electionTimeoutsPerRun.min, longTimeLimitMs / 4),
      Math.round(forWorkloadMs / 2),
      Math.round(overheadsPerRun.min * overheadMs),
    ),
    shortMs: Math.max(
      shortTimeLimitMs,
      forElectionsMs(electionTimeoutsPerRun.usual, longTimeLimitMs),
      forWorkloadMs,
      overheadsPerRun.short * overheadMs,
    ),
    longMs,
    maxMs: maxStretch * longMs,
    // A single node has no elections to wait for, and few families.
    singleNodeMs: Math.max(singleNodeTimeLimitMs, forWorkloadMs, overheadsPerRun.short * overheadMs),
  };
}

interface ChoiceContext {
  /** The test with the user's options, at the speed of the hunt. */
  readonly test: Test;
  readonly prepared: PreparedTest;
  readonly options: OptionValues;
  /** The length for which the tests are prepared. */
  readonly timeLimitMs: number;
}

/** One choice for each set of workloads that works at this size. Rejects if the system refuses every workload there. */
async function choicesOfSize(context: ChoiceContext, size: Size, weight: number) {
  const { test, prepared, options, timeLimitMs } = context;
  const { nodes = prepared.plan.nodes, replication = prepared.plan.replication } = size;
  const prepareWith = (workload: Workload): Promise<PreparedTest> => {
    const concurrency = workload.parts === undefined ? size.concurrency : undefined;
    const load = { ...test.load, ...(concurrency !== undefined && { concurrency }), timeLimitMs };
    return prepare({ ...test, workload, nodes, replication, load });
  };

  // The families are found for each workload by itself, so that a run can leave any workload out and still be accepted.
  const { system, workload: defaultWorkload } = prepared;
  const others = options.workload === undefined ? workloadsSupportedBy(system, defaultWorkload, options) : [];
  const candidates = [defaultWorkload, ...others.filter(({ name }) => name !== defaultWorkload.name)];
  const attempts = candidates.map(
    async (workload) => [workload, await familiesOf(await prepareWith(workload), options)] as const,
  );
  const accepted = (await Promise.allSettled(attempts)).flatMap((outcome) =>
    outcome.status === "fulfilled" ? [outcome.value] : [],
  );
  // If all were refused, this throws the first reason.
  if (accepted.length === 0) await Promise.all(attempts);

  const familiesByWorkload = new Map(
    accepted.flatMap(([workload, families]) => partsOf(workload).map(({ name }) => [name, families] as const)),
  );
  const choiceOf = (workload: Workload, ofSet: readonly FaultFamily[]) => {
    const isOfSet = ({ name }: FaultFamily): boolean => ofSet.some((family) => family.name === name);
    const pairsOf = ({ name }: Workload): readonly Pair[] =>
      (familiesByWorkload.get(name) ?? []).filter(isOfSet).map((family) => ({ workload: name, family: family.name }));
    const weights = weightsOf(partsOf(workload));
    // A run has room for several workloads, so only steep weights keep the first one in nearly all runs.
    const workloadWeights = new Map(partsOf(workload).map(({ name }, index) => [name, (weights[index] ?? 1) ** 2]));
    const familyTraits = new Map(ofSet.map((family) => [family.name, traitsOfFamily(family)]));
    const pairs = partsOf(workload).flatMap(pairsOf);
    return { size, nodes, weight, workloadWeights, familyTraits, pairs, families: ofSet };
  };
  const alone = (workload: Workload) => choiceOf(workload, familiesByWorkload.get(workload.name) ?? []);

  const workloads = accepted.map(([workload]) => workload);
  const sets = options.workload === undefined ? workloadSets(workloads, { ...test, system }) : workloads;
  const ofSets = sets.map(async (set) => {
    // A set may be refused although each of its workloads is not, for example if --concurrency allows too few clients.
    const ofSet = await prepareWith(set).catch(() => null);
    return ofSet === null ? partsOf(set).map(alone) : [choiceOf(set, await familiesOf(ofSet, options))];
  });
  return (await Promise.all(ofSets)).flat();
}

function traitsOfFamily({ weight, slowsRun, interceptsFiles, beginsRun, endsRun }: FaultFamily): FamilyTraits {
  const cost = slowsRun ? 2 : interceptsFiles ? 1 : 0;
  return { weight, cost, ...(beginsRun && { place: "first" }), ...(endsRun && { place: "last" }) };
}

/** The families from which the hunt may choose for a test, with their weights in it, or else those that the user's nemesis has. */
async function familiesOf(test: PreparedTest, options: OptionValues): Promise<readonly FaultFamily[]> {
  if (options.nemesis === undefined) {
    const limits = await scheduleLimits(test);
    return exploredFamilies(limits).map((family) => ({ ...family, weight: weightIn(family, limits) }));
  }

  const { nemesis } = test.plan;
  const planned = new Set(trialsIn(nemesis).flatMap(familiesOfTrial));
  return (planned.size === 0 ? [nemesis.name] : [...planned]).map((name) => {
    // A family that fills its run makes the same experiments each time, so it needs only one.
    const precedesSearch = allFamilies().some((family) => family.name === name && family.fillsRun === true);
    return { name, weight: 1, ...(precedesSearch && { precedesSearch }) };
  });
}

/** The workloads that call only functions that the system has, and need no stronger isolation than it claims. */
export function workloadsSupportedBy(
  system: System,
  defaultWorkload: Workload,
  { consistency }: OptionValues,
): readonly Workload[] {
  const claimed = isolationLevelNamed(consistency ?? system.defaults?.consistency ?? "") ?? defaultIsolation;
  const all = workloadsOf(system);
  const builtIn = workloadsOf();
  // If a system brings its own default workload, its `get` or `put` may promise less than the built-in workloads
  // require. The built-in workloads would report false violations, so only the system's own are used then.
  const candidates = builtIn.some(({ name }) => name === defaultWorkload.name)
    ? all
    : all.filter((workload) => !builtIn.includes(workload));
  // Also left out are workloads that bring their own faults, and those that write the same few values again and again.
  // Under many faults, a few indeterminate writes of such values could explain every read.
  return candidates
    .map((workload) => formOf(workload, system))
    .filter(
      (workload) => workload.ownFaults === null && workload.functions.every((name) => system.functions.includes(name)),
    )
    .filter(({ repeatsValues }) => repeatsValues !== true)
    .filter(({ needsIsolation }) => needsIsolation === undefined || implies(claimed, needsIsolation));
}

/**
 * The share of the processor time that each number of nodes gets. Five nodes let two fall behind at once, and a group of four can
 * split in half. Systems often handle a single node with special code, and such a run is cheap.
 */
const weightsBySize: ReadonlyMap<number, number> = new Map([
  [5, 2],
  [1, 0.6],
  [4, 0.4],
]);
/** The system's default size gets this weight, on top of any that it has above. */
const weightOfDefaultSize = 7;

/** The sizes with their weights, beginning with the system's default. */
function sizesFor(prepared: PreparedTest, options: OptionValues): readonly (readonly [Size, weight: number])[] {
  if (options.nodes !== undefined || sourceOf(options).fixesNodes || hasOneNode(prepared.system)) return [[{}, 1]];
  const { plan } = prepared;

  const sizeOf = (nodes: number): Size => {
    const growth = nodes / plan.nodes;
    const size = { nodes, ...(options.replication === undefined && growth !== 1 && { replication: nodes }) };
    if (growth <= 1) return size;
    // A larger cluster gets more clients, so that each node still has some.
    return { ...size, ...(options.concurrency === undefined && { concurrency: Math.ceil(plan.concurrency * growth) }) };
  };

  const weightOf = (nodes: number): number =>
    (weightsBySize.get(nodes) ?? 0) + (nodes === plan.nodes ? weightOfDefaultSize : 0);
  return [...new Set([plan.nodes, ...weightsBySize.keys()])].map((nodes) => [sizeOf(nodes), weightOf(nodes)]);
}
