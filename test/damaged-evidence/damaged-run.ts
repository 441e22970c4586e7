// Makes a whole simulated run of any workload, in which the evidence may be damaged.
//
// The simulated store gives the run its nodes, its faults and its timing: each operation first reads a key through its node.
// If that succeeds, the reference server performs the operation. So the system is correct until a `Damage` changes it.
import type { ClientReply, Driver, Invocation } from "../../cluster/index.js";
import { ruleJudged } from "../../extensions/applications/rule/events.js";
import { simulation } from "../../extensions/simulation/cluster/index.js";
import { simulate } from "../../extensions/simulation/run/simulate.js";
import { deterministicOf } from "../../extensions/simulation/systems.js";
import type { Answer } from "../../extensions/streams/log/testing/transactional-log.js";
import type { History, RuleJudgement } from "../../history/index.js";
import { faults } from "../../nemesis/index.js";
import { verdictOf } from "../../run/judge/verdict.js";
import { prepare } from "../../run/prepare/prepare.js";
import { store } from "../../system/index.js";
import type { Generator, Workload } from "../../workloads/index.js";
import { referenceServer, type Server } from "./reference-server.js";

export interface Damage {
  /** What happens to the evidence, in words. */
  readonly name: string;
  /** Wraps the server. `emptyServer` makes a further one, which shares nothing with it. */
  readonly server?: (correct: Server, emptyServer: () => Server) => Server;
  /** The function whose operations vanish before they are sent, and so are in no history. */
  readonly unsent?: string;
}

function replyOf(answer: Answer): ClientReply {
  const rest = { attempts: 1, systemIndex: null };
  if ("ok" in answer) return { outcome: "ok", output: answer.ok, error: null, ...rest };
  if ("fail" in answer) return { outcome: "fail", output: null, error: answer.fail, ...rest };
  return { outcome: "info", output: null, error: answer.info, ...rest };
}

function answeredBy(server: Server, driver: Driver): Driver {
  const perform = (call: Invocation): ClientReply => replyOf(server(call, driver.now() / 1e6));
  return {
    now: () => driver.now(),
    at: (time, callback) => driver.at(time, callback),
    retire: (thread) => driver.retire(thread),
    invoke(call, events) {
      const done = (reply: ClientReply): void => events.done(reply.outcome === "ok" ? perform(call) : reply);
      driver.invoke({ ...call, function: "get", key: "k0", input: null }, { ...events, done });
    },
  };
}

/** Refuses each operation of this function a moment after it was planned, without telling the run of it. */
function withoutFunction(generator: Generator, unsent: string): Generator {
  return {
    update: (update) => generator.update(update),
    next(context) {
      const step = generator.next(context);
      if (step.type !== "operation" || step.operation.function !== unsent) return step;

      generator.update({ nowMs: context.nowMs, operation: step.operation, reply: replyOf({ fail: "not sent" }) });
      return { type: "wait", untilMs: context.nowMs + 1 };
    },
  };
}

const neverSending = (workload: Workload, unsent: string): Workload => ({
  ...workload,
  create(options, seed) {
    const run = workload.create(options, seed);
    return {
      get keys() {
        return run.keys;
      },
      get setup() {
        return run.setup;
      },
      load: withoutFunction(run.load, unsent),
      finalReads: (boundMs, without) => withoutFunction(run.finalReads(boundMs, without), unsent),
    };
  },
});

/** A client's rule that asks little: a read returns only what somebody has put. So Minos itself must notice most damage. */
function judgementOf(history: History): RuleJudgement {
  const operations = [...history];
  const written = new Set(operations.filter(({ function: name }) => name === "put").map(({ input }) => input));
  const reads = operations.filter(({ function: name, outcome }) => name === "get" && outcome === "ok");
  const violations = reads
    .filter(({ output }) => output !== null && !written.has(output))
    .map(({ index }) => ({ class: "invented value", message: "Nobody has put this value.", operations: [index] }));
  return { checked: reads.length, violations };
}

/** Runs the workload on three nodes, and returns the history and its verdict. */
export async function runWith(given: Workload, seed: number, { server, unsent }: Damage) {
  const { native: _native, withoutCas: _withoutCas, ...workload } = given;
  const emptyServer = (): Server => referenceServer(workload.functions);
  const system = {
    ...(await store()),
    functions: [...new Set([...workload.functions, ...(workload.signatures?.keys() ?? [])])],
    wrapDriver: (driver: Driver) => answeredBy(server?.(emptyServer(), emptyServer) ?? emptyServer(), driver),
  };

  const test = await prepare({
    system,
    on: simulation(),
    workload: unsent === undefined ? workload : neverSending(workload, unsent),
    seed,
    ...(workload.ownFaults === null && {
      nemesis: faults("none"),
      nodes: 3,
      load: { timeLimitMs: 4_000, ratePerS: 100, keys: 2, recoveryBoundMs: 2_000 },
    }),
  });
  const run = await simulate({ ...test, deterministic: await deterministicOf(system) });
  // A simulated cluster has no client command that the run could ask.
  if (workload.asksRule) run.history.append({ time: run.endedNs, ...ruleJudged.of(judgementOf(run.history)) });
  return { history: run.history, verdict: verdictOf(run, test, run.history, { corruptions: { count: 0 } }) };
}
