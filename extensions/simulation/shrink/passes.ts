// The passes that shrink a simulated run. A pass tries smaller plans of one sort, such as those with fewer faults, and
// keeps each that still fails (`shrink.ts`). A smaller plan may pass by chance, so it is tried with several seeds. The
// number of these seeds is the "effort" of `shrink.ts`, and the last argument of `accepts`.
//
// A plan normally draws its operations and the settings of the simulated world (its network, disks and clocks) from the
// seed, so removing one thing would change all that is drawn after it. The first pass therefore pins them: it writes
// them into the plan. The other passes then remove scenes (scripted sequences of faults), triggers (faults that fire on
// a message), timed faults, noise (small random faults of the world) and operations.
//
// A Maelstrom program is a black box without such a world. Its faults are pinned instead (`named-faults.ts`), and
// `simpler-plans.ts` lists further smaller plans for it.
import {
  finalReadsOption,
  listOperations,
  type ListedOperation,
  type Plan,
  type SystemWithParts,
} from "../../../run/index.js";
import { settingsOption } from "../cluster/index.js";
import { isConnectivity } from "../../../nemesis/index.js";
import { workloadNamed } from "../../../plan/index.js";
import type { JudgedSimulation } from "../run/simulate-and-judge.js";
import type { Repro } from "../../../campaign/index.js";
import {
  faultsIn,
  listedOperationsOf,
  operationsIn,
  scenesIn,
  stepsIn,
  triggersIn,
  withNemesis,
  withNodes,
  withWorkload,
  type ListIn,
} from "./plan-lists.js";
import { withNamedFaults } from "./named-faults.js";
import * as simpler from "./simpler-plans.js";
import { ddmin, firstEffort, type Pass, type Search } from "./shrink.js";

/** A failing plan together with its run and its verdict. */
export type SimulatedRepro = Repro & JudgedSimulation;
type SimulatedPass = Pass<SimulatedRepro>;
type SimulatedSearch = Search<SimulatedRepro>;

/** The load is never cut to less than this. */
const shortestLoadMs = 500;
/** This much of the load is kept after the violation. */
const tailMs = 200;
/** A run with at most `smallOperations` operations and `smallFaults` faults counts as small enough to read. */
export const smallOperations = 20;
export const smallFaults = 5;
/** The pass `lastSeconds` tries to keep only the end of the load, with each of these lengths in turn. */
const keptLengthsMs = [1_000, 2_000, 4_000, 8_000];
/** Settings under which a crash always tears, always loses or always keeps the writes that are not yet synced. */
const certainCrashSettings = [
  { keptAtCrashChance: 0, tornAtCrashChance: 1 },
  { keptAtCrashChance: 0, tornAtCrashChance: 0 },
  { keptAtCrashChance: 1, tornAtCrashChance: 0 },
];
/** The smallest group that survives the loss of a node. */
const fewestNodes = 3;
/** The world's settings without noise: no resets, slow messages, slow fsyncs or short writes, and hardly any drift. */
const noiselessSettings = { resetEveryMs: 0, tailChance: 0, slowFsyncChance: 0, driftPpm: 1, shortWriteChance: 0 };
/** A fault is not halved below this length. */
const shortestFaultMs = 20;

/** The passes for a system in the simulated world. */
export const worldPasses = (system: SystemWithParts): readonly SimulatedPass[] => [
  pinLoad(system),
  lastSeconds,
  fewerNodes(system),
  fewerScenes,
  fewerTriggers,
  lessNoise,
  shrinkList(faultsIn),
  fewerOperations,
  cutAfterViolation,
  shorterFaults,
  shorterLoad,
  longerReadTimeout,
];

/**
 * The passes for a Maelstrom program. Each of its nodes and links has a random stream of its own, so a removal disturbs
 * the rest of the run less, and many passes need only half the seeds. With `keepsNodes`, no pass removes a node.
 */
export function blackBoxPasses(system: SystemWithParts, keepsNodes: boolean): readonly SimulatedPass[] {
  let hasNamedFaults = false;
  const nameFaults: SimulatedPass = async ({ best, accepts }, seeds) => {
    hasNamedFaults ||= await accepts(withNamedFaults(best.plan, best.run.events, simpler.nodesOf(best)), seeds);
  };
  // Nodes can be removed only from a plan whose faults name their nodes.
  const fewerNamedNodes: simpler.Candidates = (best) => (hasNamedFaults && !keepsNodes ? simpler.fewerNodes(best) : []);
  // `fewerClients` has a candidate for each operation, so it is worth its time only in a small run.
  const fewerClientsIfSmall: simpler.Candidates = (best) =>
    operationsIn.of(best.plan).length <= smallOperations ? simpler.fewerClients(best) : [];

  return [
    pinLoad(system),
    nameFaults,
    withHalfEffort(tryEach(simpler.onlyCore)),
    tryEach(simpler.lessRandom(system.parts?.deterministicSettings ?? [])),
    tryEach(simpler.lighterLoad),
    lastSeconds,
    fewerTriggers,
    withHalfEffort(shrinkList(faultsIn)),
    withHalfEffort(shrinkList(operationsIn)),
    cutAfterViolation,
    shorterLoad,
    tryEach(simpler.shorterPauses),
    withHalfEffort(tryEach(simpler.mergedFaults)),
    withHalfEffort(tryEach(fewerNamedNodes)),
    withOneSeed(tryEach(simpler.simplerFaults)),
    withOneSeed(tryEach(fewerClientsIfSmall)),
    withHalfEffort(tryEach(simpler.noIdleClients)),
  ];
}

function withHalfEffort(pass: SimulatedPass): SimulatedPass {
  return (search, seeds) => pass(search, seeds / 2);
}

function withOneSeed(pass: SimulatedPass): SimulatedPass {
  return (search) => pass(search, 1);
}

/**
 * Tries one candidate after another. A candidate that still fails becomes the best plan, which has a new list of
 * candidates. The pass continues at the same index of that list, because the earlier ones were already tried.
 */
function tryEach(candidatesOf: simpler.Candidates): SimulatedPass {
  return async (search, seeds) => {
    for (let index = 0; search.hasTime();) {
      const candidate = candidatesOf(search.best)[index];
      if (candidate === undefined) return;
      if (!(await search.accepts(candidate, seeds))) index += 1;
    }
  };
}

/** Shortens one of the plan's lists by delta debugging. The removal of fewer than four items gets half the seeds. */
function shrinkList<T>({ of, put }: ListIn<T>): SimulatedPass {
  return (search, seeds) => {
    const accepts = (remaining: readonly T[], size: number): Promise<boolean> =>
      search.accepts(put(search.best.plan, remaining), size >= 4 ? seeds : Math.ceil(seeds / 2));
    return ddmin(of(search.best.plan), accepts, search.hasTime);
  };
}

/**
 * Writes the operations and the world's settings into the plan. Leaves out the final reads if the run fails without
 * them.
 */
function pinLoad(system: SystemWithParts): SimulatedPass {
  return async (search, seeds) => {
    // In the first round of the shrinking, cut the run short before pinning its operations. In a later round, there is
    // nothing to do if an earlier one has pinned them.
    if (seeds === firstEffort) await cutAfterViolation(search);
    else if (listedOperationsOf(search.best.plan) !== null) return;

    const { plan, run } = search.best;
    // A workload that chooses its operations by earlier answers cannot be replaced by a fixed list.
    if (workloadNamed(plan.workload.name, system).dependsOnAnswers === true) return;
    const pinned =
      run.worldSettings === null ? plan : withNemesis(plan, { [settingsOption]: { ...run.worldSettings } });
    const listed = operationsIn.put(pinned, listOperations(run.events));
    const failsWithoutFinalReads = await search.accepts(withWorkload(listed, { [finalReadsOption]: false }), 3);
    if (!failsWithoutFinalReads) await search.accepts(listed, 6);
  };
}

/** Removes load and faults after the first violation. */
async function cutAfterViolation({ best: { plan, verdict }, accepts }: SimulatedSearch): Promise<void> {
  const timesNs = verdict.violations.map(({ timeNs }) => timeNs).filter((timeNs) => timeNs !== null);
  if (timesNs.length === 0) return;

  const violatedMs = Math.min(...timesNs) / 1e6;
  const endMs = Math.max(shortestLoadMs, Math.ceil(violatedMs) + tailMs);
  const faults = faultsIn.of(plan).filter((fault) => fault.at_ms < endMs);

  const operations = listedOperationsOf(plan);
  const keptOperations = operations?.filter((operation) => operation.at_ms <= violatedMs) ?? null;
  if (endMs >= plan.time_limit_ms && keptOperations?.length === operations?.length) return;
  const cut = faultsIn.put({ ...plan, time_limit_ms: Math.min(endMs, plan.time_limit_ms) }, faults);
  await accepts(keptOperations === null ? cut : operationsIn.put(cut, keptOperations), 1);
}

/** Keeps only the last seconds of the load and its faults, and moves them to the beginning of the run. */
async function lastSeconds({ best: { plan }, accepts }: SimulatedSearch, seeds: number): Promise<void> {
  const operations = listedOperationsOf(plan);
  if (operations === null) return;
  for (const keptMs of keptLengthsMs) {
    const fromMs = plan.time_limit_ms - keptMs;
    // Stop if this would remove less than a third of the run.
    if (fromMs < keptMs / 2) return;
    /** Drops the items before `fromMs`, and moves the others earlier by that time. */
    const keepLate = <T extends { readonly at_ms: number }>(list: readonly T[]): T[] =>
      list.filter((item) => item.at_ms >= fromMs).map((item) => ({ ...item, at_ms: item.at_ms - fromMs }));
    const triggers = triggersIn.of(plan).map((trigger) => ({
      ...trigger,
      from_ms: Math.max(0, trigger.from_ms - fromMs),
      ...(trigger.to_ms === undefined ? {} : { to_ms: Math.max(0, trigger.to_ms - fromMs) }),
    }));
    const faults = keepLate(faultsIn.of(plan)).map((fault) => ({ ...fault, at_ms: Math.round(fault.at_ms) }));
    const directed = triggersIn.put(scenesIn.put(plan, keepLate(scenesIn.of(plan))), triggers);
    const shifted = operationsIn.put(faultsIn.put(directed, faults), keepLate(operations));
    if (await accepts({ ...shifted, time_limit_ms: keptMs }, seeds)) return;
  }
}

/**
 * Tries a single group of three nodes. This needs pinned operations, because with another number of nodes the seed
 * would draw different operations.
 */
function fewerNodes(system: SystemWithParts): SimulatedPass {
  return async ({ best: { plan }, accepts }, seeds) => {
    if (plan.nodes <= fewestNodes || listedOperationsOf(plan) === null) return;
    if (system.refuses(fewestNodes, fewestNodes, plan.settings) === null)
      await accepts(withNodes(plan, fewestNodes), Math.min(seeds, 4));
  };
}

/** Removes whole scenes, and then single steps of the scenes that have steps. */
async function fewerScenes(search: SimulatedSearch): Promise<void> {
  await shrinkList(scenesIn)(search, 2);
  for (const [index, scene] of scenesIn.of(search.best.plan).entries())
    if (!isConnectivity(scene)) await shrinkList(stepsIn(index))(search, 2);
}

/** Removes whole triggers, and then lets each remaining trigger fire less often. */
async function fewerTriggers(search: SimulatedSearch): Promise<void> {
  await shrinkList(triggersIn)(search, 2);
  for (const [index, trigger] of triggersIn.of(search.best.plan).entries())
    for (const times of [1, Math.ceil(trigger.times / 3), Math.ceil(trigger.times / 2)]) {
      const { plan } = search.best;
      const rarer = triggersIn.put(plan, triggersIn.of(plan).with(index, { ...trigger, times }));
      if (times < trigger.times && (await search.accepts(rarer, 2))) break;
    }
}

/**
 * Removes chance from the simulated world. First it makes all crashes treat unsynced writes alike. Then it turns off
 * the noise: all at once if the run still fails then, and otherwise one setting at a time.
 */
async function lessNoise(search: SimulatedSearch): Promise<void> {
  type Pinned = Readonly<Record<string, number>>;
  const pinned = () => search.best.plan.nemesis.options[settingsOption] as Pinned | undefined;
  const pin = (changes: Pinned, seeds: number): Promise<boolean> =>
    search.accepts(withNemesis(search.best.plan, { [settingsOption]: { ...pinned(), ...changes } }), seeds);
  const settings = pinned();
  if (settings === undefined) return;

  /** Whether chance no longer decides what a crash does to unsynced writes. */
  const isCertain = (): boolean => {
    const { keptAtCrashChance: kept, tornAtCrashChance: torn } = search.best.run.worldSettings ?? settings;
    return kept === 1 || torn === 1 || (kept === 0 && torn === 0);
  };
  for (const crash of certainCrashSettings) if (!isCertain()) await pin(crash, 3);

  const noisy = Object.entries(noiselessSettings).filter(([name, value]) => settings[name] !== value);
  if (noisy.length === 0 || (await pin(noiselessSettings, 3))) return;
  for (const [name, value] of noisy) await pin({ [name]: value }, 2);
}

/**
 * Removes operations, with the coarse cuts first. It tries to keep only the last ones, then to drop all operations on
 * one key or of one client, and finally to drop ever smaller pieces of the list.
 */
async function fewerOperations(search: SimulatedSearch, seeds: number): Promise<void> {
  const all = () => operationsIn.of(search.best.plan);
  const keep = async (operations: readonly ListedOperation[]): Promise<boolean> =>
    operations.length < all().length && search.accepts(operationsIn.put(search.best.plan, operations), seeds);

  for (const share of [0.05, 0.1, 0.25, 0.5]) {
    const count = Math.ceil(all().length * share);
    if (await keep(all().slice(-count))) break;
  }
  for (const field of ["key", "thread"] as const)
    for (const value of new Set(all().map((operation) => operation[field])))
      await keep(all().filter((operation) => operation[field] !== value));
  await shrinkList(operationsIn)(search, seeds);
}

/** Ends the load shortly after the last operation and fault. */
async function shorterLoad({ best: { plan }, accepts }: SimulatedSearch): Promise<void> {
  const operations = listedOperationsOf(plan);
  if (operations === null) return;
  const callsMs = operations.map((operation) => operation.at_ms);
  const ends = [...callsMs, ...faultsIn.of(plan).map((fault) => fault.at_ms + fault.for_ms)];
  const endMs = Math.ceil(Math.max(shortestLoadMs, ...ends) + shortestLoadMs);
  if (endMs < plan.time_limit_ms) await accepts({ ...plan, time_limit_ms: endMs }, 2);
}

/**
 * A final read that times out is repeated until the recovery bound has passed, and each attempt clutters the history.
 * With a timeout as long as that bound, there is only one attempt.
 */
async function longerReadTimeout({ best: { plan }, accepts }: SimulatedSearch): Promise<void> {
  const { recovery_bound_ms: boundMs, operation_timeout_ms: timeoutMs, workload } = plan;
  if (workload.options[finalReadsOption] !== false && timeoutMs < boundMs)
    await accepts({ ...plan, operation_timeout_ms: boundMs }, 4);
}

/** Halves each fault for as long as the run still fails. */
function shorterFaults(search: SimulatedSearch): Promise<unknown> {
  const halvings: simpler.Candidates = ({ plan }) => {
    const faults = faultsIn.of(plan);
    const candidates: Plan[] = [];
    for (const [index, fault] of faults.entries()) {
      const for_ms = Math.floor(fault.for_ms / 2);
      if (for_ms >= shortestFaultMs) candidates.push(faultsIn.put(plan, faults.with(index, { ...fault, for_ms })));
    }
    return candidates;
  };
  return tryEach(halvings)(search, 1);
}
