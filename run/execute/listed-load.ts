// Creates the load of a run. A workload usually draws it from the seed, but a plan may also list each operation with
// its time. `minos shrink` needs such a list, because it can then remove one operation without changing the others.
import { keysOf } from "../../checker/index.js";
import type { Clients, GroupLayout, NodeName } from "../../cluster/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import { finalReads, getsOf, type Generator, type PlannedOperation, type WorkloadRun } from "../../workloads/index.js";
import { servingIn, workloadOptionsOf } from "../prepare/prepare.js";
import { withBackOff } from "./back-off.js";
import type { PreparedTest } from "../prepare/test.js";
import { withinHistoryLimit } from "../prepare/history-limit.js";

export type ListedOperation = {
  /** When the operation is due, counted from the start of the load. */
  readonly at_ms: number;
  readonly thread: number;
  readonly function: string;
  readonly key: JsonValue;
  readonly input: JsonValue;
  /** Set only for threads that ask more than one node. */
  readonly node?: NodeName;
};

/** The option of a plan's workload that holds the list. */
export const listOption = "operations";
/** The option that says whether a listed load ends with final reads. Default: true. */
export const finalReadsOption = "final_reads";
const maxOperations = 100_000;

/** The operations of a run's load as a list. */
export function listOperations(events: readonly HistoryEvent[]): readonly ListedOperation[] {
  const calls = events.filter((event) => event.type === "invoke");
  /** The threads that have sent operations to more than one node. */
  const roamingThreads = new Set<number>();
  for (const [thread, callsOfThread] of Map.groupBy(calls, (call) => call.thread)) {
    if (callsOfThread.some(({ node }) => node !== callsOfThread[0]?.node)) roamingThreads.add(thread);
  }

  const callsOfLoad = calls.filter(({ phase }) => phase !== "final-read");
  return callsOfLoad.map(({ intended, time, thread, function: name, key, input, node }) => {
    // The run loop will convert this time back to nanoseconds, and round it up. Half a nanosecond is subtracted here,
    // so that an error of floating point cannot make the result one more than the original time.
    const atMs = ((intended ?? time) - 0.5) / 1e6;
    const operation = { at_ms: Math.max(0, atMs), thread, function: name, key, input };
    return node !== null && roamingThreads.has(thread) ? { ...operation, node: node as NodeName } : operation;
  });
}

/** Parses a plan's operations; null if it lists none. Errors name the wrong field. */
export function parseOperations(value: JsonValue | undefined): readonly ListedOperation[] | null {
  if (value === undefined) return null;
  if (!Array.isArray(value) || value.length > maxOperations)
    throw new Error(`operations: expected a list of at most ${maxOperations}`);

  return value.map((entry: JsonValue, index) => {
    const fields = entry as { readonly [name: string]: JsonValue } | null;
    const { at_ms: atMs, thread, function: name, key = null, input = null, node = null } = fields ?? {};
    if (typeof atMs !== "number" || typeof thread !== "number" || typeof name !== "string")
      throw new Error(`operations[${index}]: expected at_ms, thread and function`);

    const operation = { at_ms: atMs, thread, function: name, key, input };
    return typeof node === "string" ? { ...operation, node: node as NodeName } : operation;
  });
}

/** Creates the plan's load, from its listed operations or else from its workload. */
export function createLoad(
  test: PreparedTest,
  groups: readonly GroupLayout[],
  note: (text: string) => void = () => undefined,
  clients?: Pick<Clients, "rule" | "prefix">,
): WorkloadRun {
  const { plan, workload } = test;
  const options = workloadOptionsOf(test, groups);
  const { [listOption]: list, [finalReadsOption]: hasFinalReads, ...workloadOptions } = options.own;
  const ofClients = { rule: clients?.rule, runPrefix: clients?.prefix };
  const generated = workload.create({ ...options, ...ofClients, own: workloadOptions }, plan.seed);
  const operations = parseOperations(list);

  const { ratePerS, nodes } = options;
  const { clientsRoute, onlyLeaderServes } = servingIn(test);
  // Threads rest at a node that keeps refusing (back-off.ts), if the rate is unlimited or only the leader serves. There
  // are two exceptions. A workload that states `requirements` follows a script, which needs each of its threads. And if
  // a client chooses its node by itself, its errors say nothing about one node.
  const backsOff = workload.requirements === undefined && !clientsRoute && (ratePerS === Infinity || onlyLeaderServes);
  if (operations === null) {
    const load = backsOff ? withBackOff(generated.load, { nodes, ratePerS }) : generated.load;
    const limit = { timeLimitMs: plan.time_limit_ms, onSlowed: note };
    return withLoad(generated, ratePerS === Infinity ? withinHistoryLimit(load, limit) : load);
  }

  const used = new Set(operations.flatMap(keysOf));
  const usedKeys = workload.createsKeys === true ? [...used] : generated.keys.filter((key) => used.has(key));
  const keys = usedKeys.length === 0 ? generated.keys.slice(0, 1) : usedKeys;
  return {
    keys,
    load: listedLoad(operations),
    finalReads(boundMs, without) {
      if (hasFinalReads === false) return listedLoad([]);
      if (workload.hasOwnFinalReads === true) return generated.finalReads(boundMs, without);
      return finalReads((workload.readsOf ?? getsOf)(keys, options), options.nodes, boundMs, without);
    },
    setup: generated.setup,
    parts: generated.parts,
  };
}

/** The same run with another load. */
export const withLoad = (run: WorkloadRun, load: Generator): WorkloadRun => ({
  get keys() {
    return run.keys;
  },
  load,
  finalReads: (boundMs, without) => run.finalReads(boundMs, without),
  setup: run.setup,
  parts: run.parts,
});

/** A load that sends each operation as soon as it is due and its thread is free. */
export function listedLoad(operations: readonly ListedOperation[]): Generator {
  const waiting = operations.toSorted((one, other) => one.at_ms - other.at_ms);
  return {
    next({ nowMs, freeThreads }) {
      if (waiting.length === 0) return { type: "done" };

      const free = new Set(freeThreads);
      const dueIndex = waiting.findIndex(({ thread, at_ms: atMs }) => atMs <= nowMs && free.has(thread));
      const [due] = dueIndex === -1 ? [] : waiting.splice(dueIndex, 1);
      if (due === undefined)
        return { type: "wait", untilMs: waiting.find((operation) => operation.at_ms > nowMs)?.at_ms ?? null };

      const { at_ms: intendedMs, ...request } = due;
      const operation: PlannedOperation = { ...request, intendedMs, phase: "load" };
      return { type: "operation", operation };
    },
    update: () => undefined,
  };
}
