// The workload `rule`, which exists for a client command that has a rule of its own (docs/applications.md#a-rule-of-your-own).
//
//   the load          Minos decides when an operation is due, and the client's `draw` what it is (drawn-load.ts).
//   after the faults  Each node is asked `settled` until it answers true. Then the final reads follow.
//   at the end        The client's `judge` gets the history. The run records its answer, which checker.ts reads.
import { anyAnswer } from "../../../checker/index.js";
import { settledFunction, type ClientRequest, type DescribedRule, type Signature } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import {
  finalReads,
  generatedWorkload,
  shapeOptions,
  withoutStaleReads,
  type Generator,
  type Workload,
} from "../../../workloads/index.js";
import { ruleChecker } from "./checker.js";
import { DrawnLoad } from "./drawn-load.js";

export const ruleName = "rule";

const settledSignature: Signature = {
  reads: true,
  answer: (output) => (typeof output === "boolean" ? null : `but ${settledFunction} answers true or false`),
};

const signatureOf = (isRead: boolean): Signature => ({ ...(isRead && { reads: true }), effect: anyAnswer });

/** `functions` are those of the client that the load calls. */
export function ruleWorkload(functions: readonly string[], rule: DescribedRule): Workload {
  const { reads, settles } = rule;
  // The first read is made for each key, after each fault of a hunt and at the end of a run.
  const readsOf = (keys: readonly JsonValue[]): readonly ClientRequest[] =>
    reads.slice(0, 1).flatMap((name) => keys.map((key) => ({ function: name, key, input: null })));
  const signatures = functions.map((name) => [name, signatureOf(reads.includes(name))] as const);

  const traits = {
    name: ruleName,
    description: "The client draws the operations, and judges their history by a rule of its own.",
    checker: ruleChecker,
    functions,
    reads,
    readsOf,
    overwrites: functions.filter((name) => !reads.includes(name)),
    signatures: new Map([...signatures, [settledFunction, settledSignature]]),
    hasOwnFunctions: true,
    asksRule: true,
    keepsToKeys: false,
    hasOwnFinalReads: true,
    dependsOnAnswers: true,
    notTested: { "lost-writes": "Minos cannot know whether the client's rule notices a lost write." },
    requirementsBeyond: {
      ...withoutStaleReads(),
      mean_concurrency: "the rule itself counts the cases that it has checked",
      ...(reads.length === 0 && { reads_after_fault: "the client has no function that only reads" }),
    },
  } as const;

  return generatedWorkload(traits, shapeOptions, (context) => {
    const { keys, options } = context;
    const readFinally = (boundMs: number, without?: ReadonlySet<string>): Generator =>
      finalReads(readsOf(keys), options.nodes, boundMs, without);

    return {
      load: new DrawnLoad(context, functions, rule),
      finalReads: (boundMs, without) =>
        settles
          ? onceSettled(options.nodes, boundMs, without, readFinally(boundMs, without))
          : readFinally(boundMs, without),
      declared: { functions, reads: [...reads, settledFunction], finalReads: readsOf(keys) },
    };
  });
}

/**
 * Asks each node whether the system has settled, and then goes on with `reads`. If it does not settle within `boundMs`,
 * there are no final reads. So a rule cannot take work that is still under way for lost.
 */
function onceSettled(
  nodes: readonly string[],
  boundMs: number,
  without: ReadonlySet<string> = new Set(),
  reads: Generator,
): Generator {
  const request = { function: settledFunction, key: null, input: null };
  const waiting = finalReads([request], nodes, boundMs, without, (_request, output) => output !== true);
  let unsettledNodes = nodes.filter((node) => !without.has(node)).length;
  /** When the last node answered true. The times of `reads` count from then, so that they get their whole bound. */
  let settledMs = 0;

  return {
    next(context) {
      if (unsettledNodes > 0) return waiting.next(context);

      const step = reads.next({ ...context, nowMs: context.nowMs - settledMs });
      if (step.type === "operation") return { ...step, operation: { ...step.operation, intendedMs: context.nowMs } };
      return step.type === "wait" && step.untilMs !== null ? { ...step, untilMs: step.untilMs + settledMs } : step;
    },

    update(update) {
      if (unsettledNodes === 0) return reads.update({ ...update, nowMs: update.nowMs - settledMs });

      waiting.update(update);
      if (update.reply.outcome === "ok" && update.reply.output === true) unsettledNodes -= 1;
      settledMs = Math.floor(update.nowMs);
    },
  };
}
