// The passes that shrink a simulated run. Their effort is the number of seeds that a candidate gets.
//
// First, the generated operations and the world's settings are pinned, so that removing one item
// leaves the others unchanged. Then the passes remove scenes, triggers, faults, noise and operations.
//
// A program has no world. Its faults are pinned instead, and `simpler-plans.ts` has its further candidates.
import { finalReadsOption, listOperations, type ListedOperation, type SystemWithParts } from "../../../run/index.js";
import { settingsOption } from "../../../cluster/simulation/index.js";
import { isConnectivity } from "../../../nemesis/index.js";
import { workloadNamed, type JudgedSimulation } from "../../../plan/index.js";
import type { Repro } from "../repro.js";
import {
  faultsIn,
  listedIn,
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

export type SimulatedRepro = Repro & JudgedSimulation;
type SimulatedPass = Pass<SimulatedRepro>;
type SimulatedSearch = Search<SimulatedRepro>;

/** A load shorter than this shows nothing. */
const shortestLoadMs = 500;
/** Load that is kept after the violation. */
const tailMs = 200;
/** A run of this size is easy to read. */
export const smallOperations = 20;
export const smallFaults = 5;
/** Lengths of the load's end to try. */
const lastMs = [1_000, 2_000, 4_000, 8_000];
/** Settings that make a crash's effect on the pending batch deterministic. */
const crashes = [
  { keptAtCrashChance: 0, tornAtCrashChance: 1 },
  { keptAtCrashChance: 0, tornAtCrashChance: 0 },
  { keptAtCrashChance: 1, tornAtCrashChance: 0 },
];
/** The smallest group that survives the loss of a node. */
const fewestNodes = 3;
/** Settings without spontaneous faults. */
const quiet = { resetEveryMs: 0, tailChance: 0, slowFsyncChance: 0, driftPpm: 1, shortWriteChance: 0 };

/** The passes for a system in the simulated world. */
export const worldPasses = (system: SystemWithParts): readonly SimulatedPass[] => [
  pinLoad(system),
  lastSeconds,
  fewerNodes(system),
  fewerScenes,
  fewerTriggers,
  lessNoise,
  fewer(faultsIn),
  fewerOperations,
  cutAfterViolation,
  shorterFaults,
  shorterLoad,
  longerReadTimeout,
];

/** The nodes and links of a program have random numbers of their own, so a removal changes less. */
export function blackBoxPasses(system: SystemWithParts, keepsNodes: boolean): readonly SimulatedPass[] {
  let hasNamedFaults = false;
  const nameFaults: SimulatedPass = async ({ best, accepts }, seeds) =>
    (hasNamedFaults ||= await accepts(withNamedFaults(best.plan, best.run.events, simpler.nodesOf(best)), seeds));
  const isSmall = ({ plan }: JudgedSimulation): boolean => operationsIn.of(plan).length <= smallOperations;
  return [
    pinLoad(system),
    nameFaults,
    withHalfEffort(each(simpler.onlyCore)),
    each(simpler.lessRandom(system.parts?.deterministicSettings ?? [])),
    each(simpler.lighterLoad),
    lastSeconds,
    fewerTriggers,
    withHalfEffort(fewer(faultsIn)),
    withHalfEffort(fewer(operationsIn)),
    cutAfterViolation,
    shorterLoad,
    each(simpler.shorterPauses),
    withHalfEffort(each(simpler.mergedFaults)),
    withHalfEffort(each((best) => (hasNamedFaults && !keepsNodes ? simpler.fewerNodes(best) : []))),
    (search) => each(simpler.simplerFaults)(search, 1),
    (search) => each((best) => (isSmall(best) ? simpler.fewerClients(best) : []))(search, 1),
    withHalfEffort(each(simpler.noIdleClients)),
  ];
}

function withHalfEffort(pass: SimulatedPass): SimulatedPass {
  return (search, seeds) => pass(search, seeds / 2);
}

/** Tries the candidates in turn. After a success it goes on at the same index among those of the new run. */
function each(candidatesOf: simpler.Candidates): SimulatedPass {
  return async (search, seeds) => {
    for (let at = 0; search.hasTime();) {
      const candidate = candidatesOf(search.best)[at];
      if (candidate === undefined) return;
      if (!(await search.accepts(candidate, seeds))) at += 1;
    }
  };
}

/** Shortens one of the plan's lists. */
function fewer<T>({ of, put }: ListIn<T>): SimulatedPass {
  return (search, seeds) => {
    const accepts = (left: readonly T[], size: number): Promise<boolean> =>
      search.accepts(put(search.best.plan, left), size >= 4 ? seeds : Math.ceil(seeds / 2));
    return ddmin(of(search.best.plan), accepts, search.hasTime);
  };
}

/** Lists the operations and the world's settings. Leaves out the final reads if the run fails without them. */
function pinLoad(system: SystemWithParts): SimulatedPass {
  return async (search, seeds) => {
    if (seeds === firstEffort) await cutAfterViolation(search);
    else if (listedIn(search.best.plan) !== null) return;
    const { plan, run } = search.best;
    if (workloadNamed(plan.workload.name, system).dependsOnAnswers === true) return;
    const pinned =
      run.worldSettings === null ? plan : withNemesis(plan, { [settingsOption]: { ...run.worldSettings } });
    const listed = operationsIn.put(pinned, listOperations(run.events));
    if (!(await search.accepts(withWorkload(listed, { [finalReadsOption]: false }), 3)))
      await search.accepts(listed, 6);
  };
}

/** Removes load and faults after the first violation. */
async function cutAfterViolation({ best: { plan, verdict }, accepts }: SimulatedSearch): Promise<void> {
  const times = verdict.violations.flatMap(({ timeNs }) => (timeNs === null ? [] : [timeNs / 1e6]));
  if (times.length === 0) return;
  const violatedMs = Math.min(...times);
  const endMs = Math.max(shortestLoadMs, Math.ceil(violatedMs) + tailMs);
  const faults = plan.nemesis.faults.filter((fault) => fault.at_ms < endMs);
  const operations = listedIn(plan);
  const early = operations?.filter((operation) => operation.at_ms <= violatedMs) ?? null;
  if (endMs >= plan.time_limit_ms && early?.length === operations?.length) return;
  const cut = faultsIn.put({ ...plan, time_limit_ms: Math.min(endMs, plan.time_limit_ms) }, faults);
  await accepts(early === null ? cut : operationsIn.put(cut, early), 1);
}

/** Keeps only what happened shortly before the violation, moved to the beginning. */
async function lastSeconds({ best: { plan }, accepts }: SimulatedSearch, seeds: number): Promise<void> {
  const operations = listedIn(plan);
  if (operations === null) return;
  for (const keptMs of lastMs) {
    const fromMs = plan.time_limit_ms - keptMs;
    if (fromMs < keptMs / 2) return;
    const late = <T extends { readonly at_ms: number }>(list: readonly T[]): T[] =>
      list.filter((one) => one.at_ms >= fromMs).map((one) => ({ ...one, at_ms: one.at_ms - fromMs }));
    const triggers = triggersIn.of(plan).map((one) => ({
      ...one,
      from_ms: Math.max(0, one.from_ms - fromMs),
      ...(one.to_ms === undefined ? {} : { to_ms: Math.max(0, one.to_ms - fromMs) }),
    }));
    const faults = late(plan.nemesis.faults).map((fault) => ({ ...fault, at_ms: Math.round(fault.at_ms) }));
    const directed = triggersIn.put(scenesIn.put(plan, late(scenesIn.of(plan))), triggers);
    const shifted = operationsIn.put(faultsIn.put(directed, faults), late(operations));
    if (await accepts({ ...shifted, time_limit_ms: keptMs }, seeds)) return;
  }
}

/** Uses as few nodes as possible. Operations must be listed, because generators depend on the nodes. */
function fewerNodes(system: SystemWithParts): SimulatedPass {
  return async ({ best: { plan }, accepts }, seeds) => {
    if (plan.nodes <= fewestNodes || listedIn(plan) === null) return;
    if (system.refuses(fewestNodes, fewestNodes, plan.settings) === null)
      await accepts(withNodes(plan, fewestNodes), Math.min(seeds, 4));
  };
}

async function fewerScenes(search: SimulatedSearch): Promise<void> {
  await fewer(scenesIn)(search, 2);
  for (const [at, scene] of scenesIn.of(search.best.plan).entries())
    if (!isConnectivity(scene)) await fewer(stepsIn(at))(search, 2);
}

async function fewerTriggers(search: SimulatedSearch): Promise<void> {
  await fewer(triggersIn)(search, 2);
  for (const [at, trigger] of triggersIn.of(search.best.plan).entries())
    for (const times of [1, Math.ceil(trigger.times / 3), Math.ceil(trigger.times / 2)]) {
      const { plan } = search.best;
      const rarer = triggersIn.put(plan, triggersIn.of(plan).with(at, { ...trigger, times }));
      if (times < trigger.times && (await search.accepts(rarer, 2))) break;
    }
}

/** Turns off spontaneous faults: all at once, or one setting at a time. */
async function lessNoise(search: SimulatedSearch): Promise<void> {
  type Pinned = Readonly<Record<string, number>>;
  const pinned = () => search.best.plan.nemesis.options[settingsOption] as Pinned | undefined;
  const pin = (more: Pinned, seeds: number): Promise<boolean> =>
    search.accepts(withNemesis(search.best.plan, { [settingsOption]: { ...pinned(), ...more } }), seeds);
  const settings = pinned();
  if (settings === undefined) return;
  const isCertain = (): boolean => {
    const { keptAtCrashChance: kept, tornAtCrashChance: torn } = search.best.run.worldSettings ?? settings;
    return kept === 1 || torn === 1 || (kept === 0 && torn === 0);
  };
  for (const crash of crashes) if (!isCertain()) await pin(crash, 3);
  const noisy = Object.entries(quiet).filter(([name, value]) => settings[name] !== value);
  if (noisy.length === 0 || (await pin(quiet, 3))) return;
  for (const [name, value] of noisy) await pin({ [name]: value }, 2);
}

async function fewerOperations(search: SimulatedSearch, seeds: number): Promise<void> {
  const all = () => operationsIn.of(search.best.plan);
  const keep = async (operations: readonly ListedOperation[]): Promise<boolean> =>
    operations.length < all().length && search.accepts(operationsIn.put(search.best.plan, operations), seeds);
  for (const share of [0.05, 0.1, 0.25, 0.5]) if (await keep(all().slice(-Math.ceil(all().length * share)))) break;
  for (const field of ["key", "thread"] as const)
    for (const value of new Set(all().map((one) => one[field])))
      await keep(all().filter((one) => one[field] !== value));
  await fewer(operationsIn)(search, seeds);
}

/** Ends the load shortly after the last operation and fault. */
async function shorterLoad({ best: { plan }, accepts }: SimulatedSearch): Promise<void> {
  const operations = listedIn(plan);
  if (operations === null) return;
  const ends = [...operations.map((one) => one.at_ms), ...plan.nemesis.faults.map((one) => one.at_ms + one.for_ms)];
  const endMs = Math.ceil(Math.max(shortestLoadMs, ...ends) + shortestLoadMs);
  if (endMs < plan.time_limit_ms) await accepts({ ...plan, time_limit_ms: endMs }, 2);
}

/** Lets unanswered final reads wait once instead of repeating them. */
async function longerReadTimeout({ best: { plan }, accepts }: SimulatedSearch): Promise<void> {
  const { recovery_bound_ms: boundMs, operation_timeout_ms: timeoutMs, workload } = plan;
  if (workload.options[finalReadsOption] !== false && timeoutMs < boundMs)
    await accepts({ ...plan, operation_timeout_ms: boundMs }, 4);
}

/** Halves each fault for as long as the run still fails. */
function shorterFaults(search: SimulatedSearch): Promise<unknown> {
  return each(({ plan }) =>
    plan.nemesis.faults.flatMap((fault, at, all) => {
      const for_ms = Math.floor(fault.for_ms / 2);
      return for_ms < 20 ? [] : [faultsIn.put(plan, all.with(at, { ...fault, for_ms }))];
    }),
  )(search, 1);
}
