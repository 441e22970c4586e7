// A load from a list of operations. Shrinking can remove one without changing the others.
import { keysOf, groupBy } from "../../checker/index.js";
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import { finalReads, getsOf, type Generator, type PlannedOperation, type WorkloadRun } from "../../workloads/index.js";
import { servingIn, workloadOptionsOf } from "../prepare/prepare.js";
import { withBackOff } from "./back-off.js";
import type { PreparedTest } from "../prepare/test.js";
import { withinRoom } from "../prepare/history-limit.js";

export type ListedOperation = {
  /** Since the load began. */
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
/** The option that leaves out the reads at the end; true when absent. */
export const finalReadsOption = "final_reads";
const maxOperations = 100_000;

/** The operations of a run's load as a list. */
export function listOperations(events: readonly HistoryEvent[]): readonly ListedOperation[] {
  const calls = events.filter((event) => event.type === "invoke");
  const ofThreads = [...groupBy(calls, ({ thread }) => thread)];
  const roaming = new Set(
    ofThreads.flatMap(([thread, own]) => (own.some(({ node }) => node !== own[0]?.node) ? thread : [])),
  );
  return calls.flatMap(({ phase, intended, time, thread, function: name, key, input, node }) => {
    if (phase === "final-read") return [];
    // Half a nanosecond early, so that rounding up gives the original time.
    const atMs = ((intended ?? time) - 0.5) / 1e6;
    const where = node !== null && roaming.has(thread) ? { node: node as NodeName } : {};
    return { at_ms: Math.max(0, atMs), thread, function: name, key, input, ...where };
  });
}

/** Parses a plan's operations; null if it lists none. Errors name the wrong field. */
export function parseOperations(value: JsonValue | undefined): readonly ListedOperation[] | null {
  if (value === undefined) return null;
  if (!Array.isArray(value) || value.length > maxOperations)
    throw new Error(`operations: expected a list of at most ${maxOperations}`);
  return value.map((one: JsonValue, at) => {
    const fields = one as { readonly [name: string]: JsonValue } | null;
    const { at_ms: atMs, thread, function: name, key = null, input = null, node = null } = fields ?? {};
    if (typeof atMs !== "number" || typeof thread !== "number" || typeof name !== "string")
      throw new Error(`operations[${at}]: expected at_ms, thread and function`);
    const where = typeof node === "string" ? { node: node as NodeName } : {};
    return { at_ms: atMs, thread, function: name, key, input, ...where };
  });
}

/** Creates the plan's load, from its listed operations or else from its workload. */
export function createLoad(
  test: PreparedTest,
  groups: readonly GroupLayout[],
  note: (text: string) => void = () => undefined,
): WorkloadRun {
  const { plan, workload } = test;
  const options = workloadOptionsOf(test, groups);
  const { [listOption]: list, [finalReadsOption]: reads, ...own } = options.own;
  const drawn = workload.create({ ...options, own }, plan.seed);
  const operations = parseOperations(list);
  const { ratePerS, nodes } = options;
  const { clientsRoute, onlyLeaderServes } = servingIn(test);
  // A script counts on its threads. The errors of a client that routes are not those of one node.
  const backsOff = workload.requirements === undefined && !clientsRoute && (ratePerS === Infinity || onlyLeaderServes);
  if (operations === null) {
    const load = backsOff ? withBackOff(drawn.load, { nodes, ratePerS }) : drawn.load;
    const room = { timeLimitMs: plan.time_limit_ms, onSlowed: note };
    return withLoad(drawn, ratePerS === Infinity ? withinRoom(load, room) : load);
  }
  const used = new Set(operations.flatMap(keysOf));
  const touched = workload.createsKeys === true ? [...used] : drawn.keys.filter((key) => used.has(key));
  const keys = touched.length === 0 ? drawn.keys.slice(0, 1) : touched;
  return {
    keys,
    load: listedLoad(operations),
    finalReads(boundMs, without) {
      if (reads === false) return listedLoad([]);
      if (workload.hasOwnFinalReads === true) return drawn.finalReads(boundMs, without);
      return finalReads((workload.readsOf ?? getsOf)(keys, options), options.nodes, boundMs, without);
    },
    setup: drawn.setup,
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
});

export function listedLoad(operations: readonly ListedOperation[]): Generator {
  const waiting = operations.toSorted((one, other) => one.at_ms - other.at_ms);
  return {
    next({ nowMs, freeThreads }) {
      if (waiting.length === 0) return { type: "done" };
      const free = new Set(freeThreads);
      const at = waiting.findIndex(({ thread, at_ms: atMs }) => atMs <= nowMs && free.has(thread));
      const [due] = at === -1 ? [] : waiting.splice(at, 1);
      if (due === undefined) return { type: "wait", untilMs: waiting.find((one) => one.at_ms > nowMs)?.at_ms ?? null };
      const { at_ms: intendedMs, ...what } = due;
      const operation: PlannedOperation = { ...what, intendedMs, phase: "load" };
      return { type: "operation", operation };
    },
    update: () => undefined,
  };
}
