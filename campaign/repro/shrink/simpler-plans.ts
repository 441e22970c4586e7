// Simpler plans for the run of a program. Each function lists candidates of one sort, the boldest first. Pure.
import type { NodeName } from "../../../cluster/index.js";
import type { JudgedSimulation } from "../../../plan/index.js";
import { listOperations, type Plan } from "../../../run/index.js";
import { onNodes, simplerThan } from "./named-faults.js";
import { faultsIn, listedIn, operationsIn } from "./plan-lists.js";

export type Candidates = (failing: JudgedSimulation) => readonly Plan[];

export const nodesOf = ({ run }: JudgedSimulation): readonly NodeName[] => [...run.logs.keys()];

/** Only the operations that the violation names, or those on their keys. */
export const onlyCore: Candidates = ({ plan, run, verdict }) => {
  const all = listOperations(run.events);
  const core = all.filter((_, at) => verdict.violations[0]?.operations.includes(at));
  const onKeys = all.filter(({ key }) => core.some((one) => one.key === key));
  const fewer = [core, onKeys].filter(({ length }) => length < operationsIn.of(plan).length);
  return fewer.map((operations) => operationsIn.put(plan, operations));
};

/** Three of the nodes, or all but one. */
export const fewerNodes: Candidates = (failing) => {
  const all = nodesOf(failing);
  const { plan } = failing;
  if (all.length <= 3) return [];
  const from = (first: number, count: number) => all.filter((_, at) => (at + first) % all.length < count);
  const kept = [...new Set([3, all.length - 1])].flatMap((count) => all.map((_, first) => from(first, count)));
  const isListed = listedIn(plan) !== null;
  return kept.map((nodes) => ({ ...onNodes(plan, all, nodes), ...(isListed ? {} : { workload: plan.workload }) }));
};

export const simplerFaults: Candidates = (failing) => {
  const faults = faultsIn.of(failing.plan);
  return faults.flatMap((fault, at) =>
    simplerThan(fault, nodesOf(failing)).map((simpler) => faultsIn.put(failing.plan, faults.with(at, simpler))),
  );
};

/** One of two faults in a row lasts as long as both. */
export const mergedFaults: Candidates = ({ plan }) => {
  const faults = faultsIn.of(plan);
  return faults.flatMap((one, at) => {
    const next = faults[at + 1];
    if (next === undefined) return [];
    const times = { at_ms: one.at_ms, for_ms: Math.max(one.for_ms, next.at_ms + next.for_ms - one.at_ms) };
    return [one, next].map((kept) => faultsIn.put(plan, faults.toSpliced(at, 2, { ...kept, ...times })));
  });
};

/** A pause below this is not worth a try. */
const shortPauseMs = 700;

/** Shortens one of the pauses in which no operation starts, and no fault starts or ends. */
export const shorterPauses: Candidates = ({ plan }) => {
  const faults = faultsIn.of(plan);
  const operations = listedIn(plan);
  if (operations === null) return [];
  const moments = [
    ...operations.map((one) => one.at_ms),
    ...faults.flatMap((one) => [one.at_ms, one.at_ms + one.for_ms]),
  ].toSorted((one, other) => one - other);
  return moments.flatMap((endMs, at) => {
    const pauseMs = endMs - (moments[at - 1] ?? 0);
    if (pauseMs <= shortPauseMs + 1 || endMs > plan.time_limit_ms) return [];
    return [Math.floor(pauseMs - shortPauseMs), Math.floor(pauseMs / 2)].map((byMs) => {
      const moved = (ms: number): number => (ms >= endMs ? ms - byMs : ms);
      const early = faults.map((one) => ({
        ...one,
        at_ms: moved(one.at_ms),
        for_ms: Math.max(1, moved(one.at_ms + one.for_ms) - moved(one.at_ms)),
      }));
      const shorter = faultsIn.put({ ...plan, time_limit_ms: plan.time_limit_ms - byMs }, early);
      const sooner = operations.map((one) => ({ ...one, at_ms: moved(one.at_ms) }));
      return operationsIn.put(shorter, sooner);
    });
  });
};

/** Moves an operation to the first client of its node, so that the diagram needs fewer lanes. */
export const fewerClients: Candidates = ({ plan }) => {
  const operations = operationsIn.of(plan);
  return operations.flatMap((one, at) =>
    one.thread < plan.nodes
      ? []
      : operationsIn.put(plan, operations.with(at, { ...one, thread: one.thread % plan.nodes })),
  );
};

/** Without the clients that make only final reads. */
export const noIdleClients: Candidates = ({ plan }) => {
  const concurrency = operationsIn.of(plan).reduce((max, { thread }) => Math.max(max, thread + 1), plan.nodes);
  return concurrency < plan.concurrency ? [{ ...plan, concurrency }] : [];
};

/** For a load that is not listed: fewer requests or keys, or a shorter time. */
export const lighterLoad: Candidates = ({ plan }) => {
  const { rate_per_s: rate, time_limit_ms: limitMs, keys } = plan;
  if (listedIn(plan) !== null) return [];
  const halfMs = Math.ceil(limitMs / 2);
  const early = faultsIn.of(plan).filter((one) => one.at_ms < halfMs);
  return [
    ...(keys > 1 ? [{ ...plan, keys: 1 }] : []),
    ...(limitMs > shortPauseMs ? [faultsIn.put({ ...plan, time_limit_ms: halfMs }, early)] : []),
    ...(rate !== "max" && rate > 1 ? [{ ...plan, rate_per_s: Math.ceil(rate / 2) }] : []),
  ];
};

/** Gives one of the plan's settings its value in `settings`. */
export const lessRandom =
  (settings: readonly string[]): Candidates =>
  ({ plan }) => {
    const pairs = plan.settings?.split(",") ?? [];
    return settings.flatMap((pair) => {
      const at = pairs.findIndex((one) => one !== pair && one.split("=")[0] === pair.split("=")[0]);
      return at === -1 ? [] : { ...plan, settings: pairs.with(at, pair).join(",") };
    });
  };
