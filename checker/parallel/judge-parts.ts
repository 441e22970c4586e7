// Judges each key where that is fastest. Most keys take less time than sending them to a thread. So
// each key first gets a moment in the caller's thread, small keys first. Hard keys then go to
// worker threads.
import { availableParallelism } from "node:os";
import type { JsonValue } from "../../history/index.js";
import type { CheckOptions } from "../check.js";
import type { KeyHistory } from "../common/keys.js";
import { checkLinearizability, type LinearizabilityResult } from "../linearizability/linearizability.js";
import type { AnyModel } from "../common/model.js";
import { modelNamed } from "../models/index.js";
import { show } from "../common/values.js";
import { judgeOnThreads, notJudged } from "./judge-on-threads.js";
import type { ModelReference } from "./messages.js";

export interface PartsOptions extends CheckOptions {
  readonly initial: JsonValue;
  readonly startedMs: number;
  readonly onVisited: (configurations: number) => void;
  readonly onJudged: (part: KeyHistory, result: LinearizabilityResult) => void;
}

/** After this time, the check yields to the event loop between two keys. */
const sliceMs = 20;
/** How long a key may take in the caller's thread before it counts as hard. */
const momentMs = 100;
const defaultLimits = { timeMs: 60_000, memoryMb: 1024 };
/** How many violated keys are explained in full. */
const explainedKeys = 20;

/** Calls `onJudged` once per part. Rejects with the signal's reason or a checker's error. */
export async function judgeParts(parts: readonly KeyHistory[], model: AnyModel, options: PartsOptions): Promise<void> {
  const limitMs = options.budget?.timeMs ?? defaultLimits.timeMs;
  const leftMs = (): number => Math.max(0, limitMs - (performance.now() - options.startedMs));
  const reference = referenceTo(model, options);
  const threads = reference === null ? 0 : (options.threads ?? availableParallelism());
  const hard: KeyHistory[] = [];
  let violated: KeyHistory | null = null;
  let violations = 0;
  let sliceBeganMs = performance.now();
  for (const part of parts.toSorted((left, right) => left.operations.length - right.operations.length)) {
    if (performance.now() - sliceBeganMs > sliceMs) {
      await new Promise((resolve) => setImmediate(resolve));
      sliceBeganMs = performance.now();
    }
    options.signal?.throwIfAborted();
    const timeMs = threads > 0 ? Math.min(momentMs, leftMs()) : leftMs();
    const beganMs = performance.now();
    const result = checkLinearizability(part.operations, model, {
      ...options,
      budget: { ...options.budget, timeMs },
      explainKeys: Math.max(0, explainedKeys - violations),
      watch: options,
    });
    const tookMs = performance.now() - beganMs;
    if (threads > 0 && result.valid === "unknown" && tookMs >= timeMs && leftMs() > 0) {
      hard.push(part);
      continue;
    }
    options.onJudged(part, result);
    if (result.valid === false) {
      violations += 1;
      violated ??= part;
    }
  }
  if (hard.length === 0 || reference === null) return;
  if (violated !== null && options.everyKey !== true) {
    const why = `it was not judged to the end, since key ${show(violated.key)} has a violation`;
    for (const part of hard) options.onJudged(part, notJudged(part, options.engine ?? "none", "interrupted", why));
    return;
  }
  await judgeOnThreads(hard, {
    ...options,
    model: reference,
    threads,
    explainKeys: Math.max(0, explainedKeys - violations),
    budget: { ...defaultLimits, ...options.budget, timeMs: leftMs() },
  });
}

function referenceTo(model: AnyModel, { modelModule, threads }: PartsOptions): ModelReference | null {
  if (threads === 0) return null;
  if (modelModule !== undefined) return { kind: "module", ...modelModule };
  return modelNamed(model.name) === model ? { kind: "built-in", name: model.name } : null;
}
