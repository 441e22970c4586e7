// Three fixed scenarios, taken from the course project on which the included store is based. A scenario is a list of
// "chains". A chain is a few steps on one key, such as a put and then a get. Chains run in parallel, and the steps of a
// chain run in order.
//
// No two steps on a key overlap, so linearizability allows only the expected answers. The checkers here add that each
// step was answered at all.
import { plural } from "../common/index.js";
import {
  canonical,
  faultSpans,
  resultOf,
  listsOf,
  unknownReason,
  violationAt,
  withCommonestError,
  type Checker,
  type CheckerResult,
  type Recorded,
} from "../checker/index.js";
import type { ClientRequest } from "../cluster/index.js";
import { toArray, type JsonValue, type Operation } from "../history/index.js";
import { finalReads, getsOf, retryAfterMs } from "./final-reads.js";
import { getOf, type Generator, type GeneratorStep } from "./generator.js";
import type { Workload, WorkloadOptions } from "./workload.js";
import { overRegisters } from "./over-registers.js";
import { casOf } from "./register-requests.js";

/** The integers from `first` to `last`, both included. */
const range = (first: number, last: number): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, offset) => first + offset);

const put = (key: number, value: number): ClientRequest => ({ function: "put", key: `${key}`, input: value });
const get = (key: number): ClientRequest => getOf(`${key}`);

/** A step that never got an acceptable answer. */
interface UnansweredStep {
  /** The function of the step. */
  readonly name: string;
  readonly key: JsonValue;
  /** How a message names the step. */
  readonly description: string;
  /** All operations that tried the step. */
  readonly tries: readonly Operation[];
}

/** Finds the steps that have no `ok` operation. With `isAccepted`, only an operation that passes this test counts. */
function unansweredSteps(
  chains: Script["chains"],
  run: Recorded,
  isAccepted = (_answered: Operation) => true,
): readonly UnansweredStep[] {
  const operations = toArray(listsOf(run).operations);

  const steps: UnansweredStep[] = [];
  for (const { function: name, key, input } of chains.flat()) {
    const tries = operations.filter(
      (operation) =>
        operation.function === name && operation.key === key && canonical(operation.input) === canonical(input),
    );
    const isAnswered = tries.some((attempt) => attempt.outcome === "ok" && isAccepted(attempt));
    if (!isAnswered) steps.push({ name, key, description: `${name} of key ${JSON.stringify(key)}`, tries });
  }
  return steps;
}

/** The result is unknown if a step was never answered. */
function judgeChains(checker: string, chains: Script["chains"], run: Recorded): CheckerResult {
  const unknown = unansweredSteps(chains, run).map(({ description, tries }) =>
    unknownReason(
      "function-fails",
      `${checker}: ${description} was never answered (${plural(tries.length, "try", "tries")}).`,
      "nothing-to-judge",
    ),
  );
  return resultOf(checker, [], undefined, unknown);
}

interface Scenario extends Partial<Pick<Workload, "ownFaults" | "problems"> & Pick<Script, "startMsOf">> {
  readonly name: string;
  readonly description: string;
  readonly chains: Script["chains"];
  /** Replaces the default check that each step was answered. */
  readonly check?: Checker["check"];
}

function scenarioWorkload(scenario: Scenario): Workload {
  const { name, description, chains, startMsOf = () => 0 } = scenario;
  const keys = [...new Set(chains.flat().map((step) => step.key))];
  const problems = (options: WorkloadOptions): readonly string[] => {
    const messages = Object.keys(options.own).map((option) => `workload ${name} has no option "${option}"`);
    if (options.concurrency < options.nodes.length)
      messages.push(`concurrency ${options.concurrency} is less than the ${options.nodes.length} nodes`);
    return [...messages, ...(scenario.problems?.(options) ?? [])];
  };

  return {
    name,
    description,
    checker: overRegisters({ name, check: scenario.check ?? ((run) => judgeChains(name, chains, run)) }),
    functions: [...new Set(["get", ...chains.flat().map((step) => step.function)])],
    ownOptions: [],
    prefers: { keys: keys.length, nodes: 6 },
    // A scenario never gets random faults. Unless it brings its own, it runs without any.
    ownFaults: scenario.ownFaults ?? (() => []),
    // A run must complete every step, and the final read of each key through each node.
    requirements: () => ({ completedOperations: chains.flat().length, operationsPerNode: keys.length }),
    problems,
    create(options) {
      return {
        keys,
        load: scriptLoad({ chains, startMsOf, endMs: options.timeLimitMs }, options.nodes.length),
        finalReads: (boundMs, without) => finalReads(getsOf(keys), options.nodes, boundMs, without),
      };
    },
  };
}

export const scenario1 = scenarioWorkload({
  name: "scenario-1",
  description:
    "This is a fixed script. The keys 0 to 10 start with their own number plus 10, and a `get` must return that " +
    "value.",
  chains: range(0, 10).map((key) => [put(key, key + 10), get(key)]),
});

export const scenario2 = scenarioWorkload({
  name: "scenario-2",
  description:
    "This is a fixed script. The keys 20 to 30 start with their own number. A `cas` to ten times that number " +
    "must succeed for the odd keys. For the even keys, the `cas` expects a wrong value, and must fail. A `get` " +
    "then checks each result.",
  chains: range(20, 30).map((key) => {
    const swap = key % 2 === 1 ? casOf(`${key}`, key, 10 * key) : casOf(`${key}`, 10 * key, key);
    return [put(key, key), swap, get(key)];
  }),
});

/** In scenario 3, the leader is killed at this time. */
const killAtMs = 500;
/** The killed leader stays down for this long. */
const deadForMs = 7_000;
/** The chains of scenario 3 start at this time, which leaves enough time after the kill to elect a new leader. */
const operationsFromMs = 3_500;

const scenario3Chains = range(30, 40).map((key) => [put(key, key), get(key)]);
/**
 * A kill tests nothing unless a write was acknowledged before it. The other chains start only after the kill, so these
 * extra puts are sent as soon as the load begins.
 */
const earlyChains = range(41, 46).map((key) => [put(key, key)]);

/**
 * Requires that each step was answered while the node was dead. If the kill had silently failed, the steps would be
 * answered and prove nothing. So two events must show the kill: the confirmation of the fault, and the node's exit.
 */
function judgeScenario3(run: Recorded): CheckerResult {
  const unknown = (message: string) =>
    resultOf("scenario-3", [], undefined, [unknownReason("fault-unconfirmed", message)]);

  const { others } = listsOf(run);
  const kill = faultSpans(others).find(({ kind, confirmedOn }) => kind === "kill" && confirmedOn !== null);
  if (kill === undefined) return unknown("scenario-3: no node was seen to die, so nothing was shown.");

  const hasExited = (node: string): boolean =>
    others.some((event) => event.type === "node" && event.what === "exited" && event.node === node);
  const missing = kill.targets.filter((node) => !hasExited(node));
  if (missing.length > 0)
    return unknown(`scenario-3: ${missing.join(", ")} was killed, but no exit of it was reported.`);

  const whileDead = ({ callNs, returnNs }: Operation): boolean =>
    callNs >= (kill.confirmedOn ?? 0) && (returnNs ?? 0) <= (kill.healRequested ?? Infinity);
  const violations = unansweredSteps(scenario3Chains, run, whileDead).map(({ name, key, description, tries }) => {
    const message = `${description} was not answered while the node was dead, although a quorum lived${withCommonestError(tries)}.`;
    return { ...violationAt("unavailable", ["scenario-3", name], [], message), key };
  });
  return resultOf("scenario-3", violations);
}

export const scenario3 = scenarioWorkload({
  name: "scenario-3",
  description:
    "This is a fixed script in which Minos kills the leader of one group. The keys 30 to 40 must still work, " +
    "because a majority is alive. The run also checks that the node really died.",
  chains: [...scenario3Chains, ...earlyChains],
  startMsOf: (chain) => (chain < scenario3Chains.length ? operationsFromMs : 0),
  check: judgeScenario3,
  ownFaults: () => [{ kind: "kill", target: { by: "leader", group: 0 }, at_ms: killAtMs, for_ms: deadForMs }],
  problems({ timeLimitMs, groups }) {
    const messages: string[] = [];
    const restartAtMs = killAtMs + deadForMs;
    if (timeLimitMs < restartAtMs) messages.push(`scenario-3 needs a time limit of at least ${restartAtMs / 1000} s`);
    if (groups.some(({ members }) => members.length < 3))
      messages.push("scenario-3 needs groups of at least three, so that a quorum outlives the kill");
    return messages;
  },
});

/** The load of a scenario. */
interface Script {
  readonly chains: readonly (readonly ClientRequest[])[];
  /** Returns the earliest start of the chain with this index. */
  readonly startMsOf: (chain: number) => number;
  /** Unfinished chains are abandoned at this time. */
  readonly endMs: number;
}

/** The progress of one chain. */
interface Chain {
  readonly steps: readonly ClientRequest[];
  /** The index of the chain in its script. */
  readonly number: number;
  /** The index of the current step. */
  stepIndex: number;
  /** How often the current step has been tried without success. */
  tries: number;
  notBeforeMs: number;
  /** The thread that has sent the current step and waits for its answer, if any. */
  thread: number | null;
}

/**
 * Creates the generator of a script. A failed step is retried through another node. So is an indeterminate get or
 * put, because both are idempotent here. An indeterminate cas ends its chain.
 */
function scriptLoad(script: Script, nodeCount: number): Generator {
  const chains: Chain[] = script.chains.map((steps, number) => ({
    steps,
    number,
    stepIndex: 0,
    tries: 0,
    notBeforeMs: script.startMsOf(number),
    thread: null,
  }));

  return {
    next({ nowMs, freeThreads }): GeneratorStep {
      const unfinished = chains.filter((chain) => chain.stepIndex < chain.steps.length);
      if (unfinished.length === 0 || nowMs >= script.endMs) return { type: "done" };

      let soonestMs = script.endMs;
      for (const chain of unfinished) {
        if (chain.thread !== null) continue;
        if (chain.notBeforeMs > nowMs) {
          soonestMs = Math.min(soonestMs, chain.notBeforeMs);
          continue;
        }

        const step = chain.steps[chain.stepIndex];
        // Each step, and each try of it, asks another node.
        const thread = freeThreads.find(
          (free) => free % nodeCount === (chain.number + chain.stepIndex + chain.tries) % nodeCount,
        );
        if (step === undefined || thread === undefined) continue;

        chain.thread = thread;
        return { type: "operation", operation: { thread, ...step, intendedMs: nowMs, phase: "load" } };
      }
      return { type: "wait", untilMs: soonestMs };
    },

    update({ nowMs, operation, reply }) {
      const chain = chains.find((candidate) => candidate.thread === operation.thread);
      if (chain === undefined) return;

      chain.thread = null;
      if (reply.outcome === "ok") {
        chain.stepIndex += 1;
        chain.tries = 0;
        return;
      }

      if (reply.outcome === "info" && operation.function === "cas") chain.stepIndex = chain.steps.length;
      chain.tries += 1;
      chain.notBeforeMs = nowMs + retryAfterMs;
    },
  };
}
