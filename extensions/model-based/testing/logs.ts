// Runs in memory for the tests of small programs: one node that holds logs of numbered messages, and their model. A loop stands in for
// the executor, and restarts the node in each trial that the observer takes.
import { nodeNames, type ClientAnswer, type ClientRequest, type JsonValue } from "../../../cluster/index.js";
import type { FaultStage, HistoryEvent, OtherRecord } from "../../../history/index.js";
import type { Trial } from "../../../nemesis/index.js";
import { Aftermath } from "../../../run/execute/between-trials/aftermath.js";
import type { CheckContext, FinalReads, LoadContext, RunContext } from "../../../run/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import type { DrawContext, ObjectModel } from "../model.js";
import { observe } from "../observer.js";
import { kindName, restartFamilies, type Task } from "../small-programs/steps.js";
import { withObjectModels } from "../system.js";

export interface Log {
  readonly last: number;
  readonly numbers: readonly number[];
}

const drawNumber = ({ state: { numbers }, random }: DrawContext<Log>) =>
  numbers.length === 0 ? undefined : random.pick([numbers[0], numbers.at(-1), random.pick(numbers)]);

export const logModel: ObjectModel<Log> = {
  name: "log",
  objects: 1,
  initial: { last: 0, numbers: [] },
  operations: {
    list: { kind: "read", step: ({ numbers }) => ({ output: numbers }) },
    append: {
      kind: "write",
      weight: 4,
      draw: ({ unique }) => unique,
      step: ({ last, numbers }) => ({ output: last + 1, state: { last: last + 1, numbers: [...numbers, last + 1] } }),
    },
    remove: {
      kind: "write",
      draw: drawNumber,
      step: (log, removed: number) => ({ state: { ...log, numbers: log.numbers.filter((kept) => kept !== removed) } }),
    },
    flush: { kind: "write", step: () => ({}) },
  },
};

/** A log as the node has it. `calls` are the names of its calls and restarts so far. */
export interface StoredLog {
  last: number;
  numbers: number[];
  readonly calls: string[];
}

export interface Flaws {
  /** Answers in place of the correct node, or returns undefined. */
  onCall?(
    request: ClientRequest,
    log: StoredLog,
    node: { restarts: number; isInFault: boolean },
  ): ClientAnswer | undefined;
  /** Is called a moment after the node has worked out an answer, so that a call of another client can come in between. */
  afterAnswer?(request: ClientRequest): unknown;
  onRestart?(log: StoredLog): void;
  /** Set if no fault takes effect. */
  readonly missesFaults?: true;
}

export const restart: Trial = {
  family: restartFamilies.kill,
  sequences: [{ steps: [{ kind: "kill", for_ms: 1, target: { by: "all" } }] }],
};

export interface RunOptions {
  readonly flaws?: Flaws;
  /** Default: the run draws random programs. */
  readonly task?: Task;
  readonly trials?: readonly Trial[];
  readonly seed?: number;
  readonly model?: ObjectModel<Log>;
}

const nodes = nodeNames(1);

function delay(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => (signal.aborted ? resolve() : setTimeout(resolve, ms)));
}

function answerOf({ function: name, input }: ClientRequest, log: StoredLog): JsonValue {
  if (name === "list") return [...log.numbers];
  if (name === "remove") log.numbers = log.numbers.filter((number) => number !== input);
  if (name !== "append") return null;

  log.last += 1;
  log.numbers.push(log.last);
  return log.last;
}

export async function runOnLogs({ flaws = {}, task, trials = [], seed = 1, model = logModel }: RunOptions) {
  const logs = new Map<JsonValue, StoredLog>();
  const node = { restarts: 0, isInFault: false };
  const events: HistoryEvent[] = [];
  const { signal } = new AbortController();
  const groups = () => [{ group: 0, members: nodes }];

  async function invoke(request: ClientRequest): Promise<ClientAnswer> {
    const log = logs.get(request.key) ?? { last: 0, numbers: [], calls: [] };
    logs.set(request.key, log);
    const answer = flaws.onCall?.(request, log, node) ?? { outcome: "ok", output: answerOf(request, log) };
    log.calls.push(request.function);
    if (flaws.afterAnswer !== undefined) await delay(1, signal).then(() => flaws.afterAnswer?.(request));
    return answer;
  }

  // Each reading of the clock is later than the one before it, so the times of the calls and the faults tell their order.
  let readings = 0;
  const zeroMs = performance.now();
  function nowNs(): number {
    readings += 1;
    return Math.round((performance.now() - zeroMs) * 1e6) + readings;
  }

  function record(recorded: OtherRecord): void {
    const event = { ...recorded, time: nowNs() } as HistoryEvent;
    events.push(event);
    observer?.see?.(event);
  }

  const described = {
    functions: Object.keys(model.operations),
    connect: async () => ({ invoke, close: () => undefined }),
    timing: { electionTimeoutMs: 0 },
  };
  const limits = { operation_timeout_ms: 1_000, recovery_bound_ms: 5_000, time_limit_ms: 120_000 };
  const plan = { seed, ...limits, ...(task && { experiments: { [kindName]: task } }) };
  const runtime = { nowMs: () => performance.now(), delay };
  const observer = observe({
    test: { system: withObjectModels(described, [model]), on: {}, workload: { name: "register" }, plan },
    cluster: { nodes, clientAddress: (name: string) => name },
    runtime,
    sharedStates: null,
    recording: { nowNs, record, stop: { signal }, stopLoad: { signal } },
  } as unknown as RunContext);
  const context = {
    aftermath: new Aftermath(groups, undefined),
    watch: { groups },
    runtime,
    onViolation: () => undefined,
  };
  const check = observer?.betweenTrials?.(context as unknown as CheckContext);

  async function inject({ sequences }: Trial, fault: number): Promise<void> {
    const kind = sequences[0]?.steps[0]?.kind ?? "kill";
    const mark = (stage: FaultStage) =>
      record({ type: "fault", fault, stage, kind, spec: { kind }, targets: nodes, evidence: {} });

    mark("requested");
    await delay(1, signal);
    if (flaws.missesFaults === true) return mark("void");

    if (kind === "kill") {
      node.restarts += 1;
      record({
        type: "node",
        node: "n1",
        what: "exited",
        expected: true,
        detail: { code: null, signal: "SIGKILL", log_tail: [] },
      });
      for (const log of logs.values()) {
        flaws.onRestart?.(log);
        log.calls.push("restart");
      }
      record({
        type: "node",
        node: "n1",
        what: "started",
        expected: true,
        detail: { pid: null, incarnation: `${fault}` },
      });
    }
    node.isInFault = kind !== "kill";
    mark("confirmed-on");
    await delay(10, signal);
    node.isInFault = false;
    mark("heal-requested");
    mark("confirmed-off");
  }

  let takenCount = 0;
  async function perform(): Promise<void> {
    observer?.beforeLoad?.({ changes: { paused: null }, withheld: { isOn: false } } as unknown as LoadContext);
    await delay(10, signal);

    for (const [index, trial] of trials.entries()) {
      if ((await check?.takesTrial?.(trial, signal)) === false) continue;
      takenCount += 1;
      await inject(trial, index);
      await check?.afterTrial?.({ signal, stopped: signal });
    }

    record({ type: "phase", phase: "heal" });
    record({ type: "phase", phase: "final-read" });
    await observer?.prolongFinalReads?.({ history: { others: events }, interrupted: signal } as unknown as FinalReads);
    await observer?.afterTeardown?.();
  }
  await inVirtualTime(perform());

  const result = observer?.checker?.check({ mode: "run", events, initial: null, operations: [], faults: [] });
  return { events, logs, takenCount, result };
}
