// A run in memory for the tests of this folder: three nodes that hold lists of numbers, and a model of one list. The clock
// moves only while Minos waits.
import type { Violation } from "../../../checker/index.js";
import { nodeNames, type ClientAnswer, type ClientRequest, type JsonValue } from "../../../cluster/index.js";
import { runnerEvents, type FaultStage, type HistoryEvent, type OtherRecord } from "../../../history/index.js";
import { Aftermath } from "../../../run/execute/between-trials/aftermath.js";
import type { CheckContext, FinalReads, LoadContext, RunContext } from "../../../run/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { objectProblem } from "../events.js";
import type { ModelOperation, ObjectModel } from "../model.js";
import { observe } from "../observer.js";
import { withObjectModels } from "../system.js";

export type List = readonly number[];

export const listOperations = {
  add: {
    kind: "write",
    draw: ({ unique }) => unique,
    step: (list, item: number) => ({ state: [...list, item] }),
    audit: ({ unique }) => [unique],
  },
  list: { kind: "read", step: (list) => ({ output: list }) },
  copy: { kind: "replica-read", step: (list) => ({ output: list }) },
} satisfies Record<string, ModelOperation<List>>;

export const listModel: ObjectModel<List> = { name: "list", objects: 1, initial: [], operations: listOperations };

export const boundMs = 10_000;

/** Answers in place of the correct system, or returns undefined to leave the request to it. */
export type Flaw = (request: ClientRequest, node: string, list: number[]) => ClientAnswer | undefined;

function delay(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => (signal.aborted ? resolve() : setTimeout(resolve, ms)));
}

export function beginRun(
  changes: Partial<ObjectModel<List>> = {},
  { onlyLeaderServes = false, electionTimeoutMs = 0, seed = 1, nodeCount = 3, workload = "register" } = {},
) {
  const nodes = nodeNames(nodeCount);
  const lists = new Map<JsonValue, number[]>();
  const events: HistoryEvent[] = [];
  const world = {
    flaw: (() => undefined) as Flaw,
    groups: [{ group: 0, members: nodes }],
    paused: null as "all" | null,
    /** How long each answer takes. */
    latencyMs: 0,
    requests: [] as ClientRequest[],
    /** What the earlier runs of a hunt have passed on. */
    sharedStates: new Map<string, number>(),
    seenLive: [] as Violation[],
  };

  function answer(request: ClientRequest, node: string): ClientAnswer {
    const list = lists.get(request.key) ?? [];
    lists.set(request.key, list);
    world.requests.push(request);

    const flawed = world.flaw(request, node, list);
    if (flawed !== undefined) return flawed;
    if (request.function !== "add") return { outcome: "ok", output: [...list] };

    list.push(Number(request.input));
    return { outcome: "ok" };
  }

  const connect = async (node: string) => ({
    async invoke(request: ClientRequest) {
      if (world.latencyMs > 0) await delay(world.latencyMs, signal);
      return answer(request, node);
    },
    close: () => undefined,
  });
  const zeroMs = performance.now();
  const nowNs = () => Math.round((performance.now() - zeroMs) * 1e6);
  const { signal } = new AbortController();
  const aftermath = new Aftermath(() => world.groups, undefined);

  function record(recorded: OtherRecord): void {
    const event = { ...recorded, time: nowNs() } as HistoryEvent;
    events.push(event);
    aftermath.see(event);
    observer?.see?.(event);
  }

  const described = {
    functions: Object.keys(changes.operations ?? listOperations),
    connect,
    onlyLeaderServes,
    defaults: { nodes: nodeCount },
    timing: { electionTimeoutMs },
  };
  const system = withObjectModels(described, [{ ...listModel, ...changes }]);
  const observer = observe({
    test: {
      system,
      on: {},
      workload: { name: workload },
      plan: { seed, operation_timeout_ms: 1_000, recovery_bound_ms: boundMs },
    },
    cluster: { nodes, clientAddress: (node: string) => node },
    runtime: { nowMs: () => performance.now(), delay },
    sharedStates: {
      read: () => world.sharedStates,
      add: (states: readonly string[]) => states.forEach((state) => world.sharedStates.set(state, 1)),
    },
    recording: { nowNs, record, stopLoad: { signal } },
  } as unknown as RunContext);
  const check = observer?.betweenTrials?.({
    aftermath,
    watch: { groups: () => world.groups },
    runtime: { nowMs: () => performance.now(), delay },
    onViolation: (violation: Violation) => world.seenLive.push(violation),
  } as unknown as CheckContext);

  let faultIndex = -1;
  function fault(kind: string, stage: FaultStage): void {
    if (stage === "requested") faultIndex += 1;
    record({ type: "fault", fault: faultIndex, stage, kind, spec: { kind }, targets: ["n2"], evidence: {} });
  }

  return Object.assign(world, {
    events,
    observer,
    fault,
    lists,
    excuses: () => runnerEvents(events, "excuse").map(({ detail }) => detail),
    problems: () => objectProblem.in(events).map(({ detail }) => detail),
    beginLoad: () => observer?.beforeLoad?.({ changes: world, withheld: { isOn: false } } as unknown as LoadContext),
    wait: (ms: number) => inVirtualTime(delay(ms, signal)),

    /** Injects and heals a fault of n2, and returns the outcome of the check that follows. */
    async trial(kind = "kill") {
      await inVirtualTime(delay(1, signal));
      record({ type: "runner", what: "trial-begin", detail: { trial: 1, family: kind } });
      for (const stage of ["requested", "confirmed-on", "heal-requested", "confirmed-off"] as const) fault(kind, stage);

      const time = new AbortController().signal;
      return inVirtualTime(Promise.resolve(check?.afterTrial?.({ signal: time, stopped: time })));
    },

    /** Makes the last audit, and returns the result of the checker. */
    async end() {
      record({ type: "phase", phase: "final-read" });
      const reads = { history: { others: events }, interrupted: signal } as unknown as FinalReads;
      await inVirtualTime(Promise.resolve(observer?.prolongFinalReads?.(reads)));
      await observer?.afterTeardown?.();

      return observer?.checker?.check({ mode: "run", events, initial: null, operations: [], faults: [] });
    },
  });
}
