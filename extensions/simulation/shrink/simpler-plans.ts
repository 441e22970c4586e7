// Simpler plans for the failing run of a Maelstrom program. Each function takes the run, and lists candidates of one
// sort, with the largest simplification first. `passes.ts` tries them, and keeps those that still fail.
import type { NodeName } from "../../../cluster/index.js";
import type { JudgedSimulation } from "../run/simulate-and-judge.js";
import { listOperations, type Plan } from "../../../run/index.js";
import { withOnlyNodes, simplerFaultsFor } from "./named-faults.js";
import { faultsIn, listedOperationsOf, operationsIn } from "./plan-lists.js";

/** Lists simpler plans for a failing run. */
export type Candidates = (failing: JudgedSimulation) => readonly Plan[];

/** The nodes of a simulated run. Each node has a log, even if it is empty. */
export const nodesOf = ({ run }: JudgedSimulation): readonly NodeName[] => [...run.logs.keys()];

/** Keeps only the operations that the worst violation names, or else all operations on their keys. */
export const onlyCore: Candidates = ({ plan, run, verdict }) => {
  const all = listOperations(run.events);
  const core = all.filter((_, index) => verdict.violations[0]?.operations.includes(index));
  const onKeys = all.filter(({ key }) => core.some((operation) => operation.key === key));
  const fewer = [core, onKeys].filter(({ length }) => length < operationsIn.of(plan).length);
  return fewer.map((operations) => operationsIn.put(plan, operations));
};

/**
 * Keeps three neighbouring nodes, or all nodes but one. For the first, the nodes count as a ring, so that n5, n1 and n2
 * are neighbours in a cluster of five.
 */
export const fewerNodes: Candidates = (failing) => {
  const all = nodesOf(failing);
  const { plan } = failing;
  if (all.length <= 3) return [];

  const consecutiveNodes = (first: number, count: number) =>
    all.filter((_, index) => (index + first) % all.length < count);
  const kept = [...new Set([3, all.length - 1])].flatMap((count) =>
    all.map((_, first) => consecutiveNodes(first, count)),
  );
  const isListed = listedOperationsOf(plan) !== null;
  return kept.map((nodes) => ({
    ...withOnlyNodes(plan, all, nodes),
    // A workload that draws its operations must not get the empty list of operations that `withOnlyNodes` puts in.
    ...(isListed ? {} : { workload: plan.workload }),
  }));
};

/** Replaces one fault by a simpler one. */
export const simplerFaults: Candidates = (failing) => {
  const faults = faultsIn.of(failing.plan);
  return faults.flatMap((fault, index) =>
    simplerFaultsFor(fault, nodesOf(failing)).map((simpler) => faultsIn.put(failing.plan, faults.with(index, simpler))),
  );
};

/** Replaces two faults in a row by one of them, which then lasts from the start of the first to the end of both. */
export const mergedFaults: Candidates = ({ plan }) => {
  const faults = faultsIn.of(plan);
  return faults.flatMap((fault, index) => {
    const next = faults[index + 1];
    if (next === undefined) return [];
    const times = { at_ms: fault.at_ms, for_ms: Math.max(fault.for_ms, next.at_ms + next.for_ms - fault.at_ms) };
    return [fault, next].map((kept) => faultsIn.put(plan, faults.toSpliced(index, 2, { ...kept, ...times })));
  });
};

/** A pause or a load that is no longer than this is not worth shortening. */
const shortPauseMs = 700;

/** Shortens a pause, in which no operation starts and no fault starts or ends: to `shortPauseMs`, or by half. */
export const shorterPauses: Candidates = ({ plan }) => {
  const faults = faultsIn.of(plan);
  const operations = listedOperationsOf(plan);
  if (operations === null) return [];

  const moments = [
    ...operations.map((operation) => operation.at_ms),
    ...faults.flatMap((fault) => [fault.at_ms, fault.at_ms + fault.for_ms]),
  ].toSorted((one, other) => one - other);

  return moments.flatMap((pauseEndMs, index) => {
    const pauseMs = pauseEndMs - (moments[index - 1] ?? 0);
    if (pauseMs <= shortPauseMs + 1 || pauseEndMs > plan.time_limit_ms) return [];
    // Each candidate moves all that follows the pause earlier by `byMs`.
    return [Math.floor(pauseMs - shortPauseMs), Math.floor(pauseMs / 2)].map((byMs) => {
      const moved = (ms: number): number => (ms >= pauseEndMs ? ms - byMs : ms);
      const movedFaults = faults.map((fault) => ({
        ...fault,
        at_ms: moved(fault.at_ms),
        for_ms: Math.max(1, moved(fault.at_ms + fault.for_ms) - moved(fault.at_ms)),
      }));
      const shorter = faultsIn.put({ ...plan, time_limit_ms: plan.time_limit_ms - byMs }, movedFaults);
      const movedOperations = operations.map((operation) => ({ ...operation, at_ms: moved(operation.at_ms) }));
      return operationsIn.put(shorter, movedOperations);
    });
  });
};

/** Moves an operation to the first client of its node, so that the report's diagram shows fewer clients. */
export const fewerClients: Candidates = ({ plan }) => {
  const operations = operationsIn.of(plan);
  const candidates: Plan[] = [];
  for (const [index, operation] of operations.entries()) {
    // Thread `t` talks to the node at index `t % nodes`, so the threads below `nodes` are the first clients.
    if (operation.thread < plan.nodes) continue;
    const moved = { ...operation, thread: operation.thread % plan.nodes };
    candidates.push(operationsIn.put(plan, operations.with(index, moved)));
  }
  return candidates;
};

/** Drops the clients after the last one that has a listed operation. Such clients would only add final reads. */
export const noIdleClients: Candidates = ({ plan }) => {
  const concurrency = operationsIn.of(plan).reduce((max, { thread }) => Math.max(max, thread + 1), plan.nodes);
  return concurrency < plan.concurrency ? [{ ...plan, concurrency }] : [];
};

/** For a plan that generates its operations instead of listing them: one key, half the time, or half the rate. */
export const lighterLoad: Candidates = ({ plan }) => {
  const { rate_per_s: rate, time_limit_ms: limitMs, keys } = plan;
  if (listedOperationsOf(plan) !== null) return [];
  const halfMs = Math.ceil(limitMs / 2);
  const earlyFaults = faultsIn.of(plan).filter((fault) => fault.at_ms < halfMs);
  return [
    ...(keys > 1 ? [{ ...plan, keys: 1 }] : []),
    ...(limitMs > shortPauseMs ? [faultsIn.put({ ...plan, time_limit_ms: halfMs }, earlyFaults)] : []),
    ...(rate !== "max" && rate > 1 ? [{ ...plan, rate_per_s: Math.ceil(rate / 2) }] : []),
  ];
};

/** Replaces one of the plan's settings by its counterpart in `deterministicSettings`, such as `loss=0`. */
export const lessRandom =
  (deterministicSettings: readonly string[]): Candidates =>
  ({ plan }) => {
    const settings = plan.settings?.split(",") ?? [];
    const nameOf = (setting: string) => setting.split("=")[0];

    const candidates: Plan[] = [];
    for (const wanted of deterministicSettings) {
      const index = settings.findIndex((setting) => setting !== wanted && nameOf(setting) === nameOf(wanted));
      if (index !== -1) candidates.push({ ...plan, settings: settings.with(index, wanted).join(",") });
    }
    return candidates;
  };
