// The parts of `npm run bench -- checker` that need their own process: cold checks and large
// histories. The only argument is the task as JSON. The answer is one line of JSON.
import { decide } from "../checker/index.js";
import { registerHistory, type RegisterHistoryOptions } from "./checker-histories.js";
import type { PeerHistory } from "./checker-peer.js";
import { recordedHistory } from "./checker-recorded.js";

export type ChildTask =
  /** Each recorded history once, in this order. */
  | { readonly task: "cold-recorded"; readonly names: readonly string[] }
  | { readonly task: "cold-generated"; readonly options: RegisterHistoryOptions }
  | { readonly task: "large"; readonly options: RegisterHistoryOptions; readonly repeat: number };

export interface LargeAnswer {
  readonly valid: boolean | "unknown";
  readonly engine: string | null;
  readonly ms: readonly number[];
  readonly sortMs: number;
  /** Growth of the resident set over what it was with the history in memory. */
  readonly growthMb: number;
}

function timed(history: PeerHistory): number {
  const started = performance.now();
  decide(history.operations, history.model, { initial: history.initial, budget: { timeMs: 120_000 } });
  return performance.now() - started;
}

function registerOf(options: RegisterHistoryOptions): PeerHistory {
  return { operations: registerHistory(options), model: "cas-register", initial: null };
}

function large(options: RegisterHistoryOptions, repeat: number): LargeAnswer {
  const { operations, initial, model } = registerOf(options);
  const doubles = Float64Array.from({ length: operations.length }, (_, index) => Math.sin(index));
  const started = performance.now();
  doubles.sort();
  const sortMs = performance.now() - started;
  globalThis.gc?.();
  const before = process.memoryUsage().rss;
  const ms: number[] = [];
  let valid: boolean | "unknown" = "unknown";
  let engine: string | null = null;
  let growthMb = 0;
  for (let turn = 0; turn < repeat; turn++) {
    const began = performance.now();
    ({ valid, engine } = decide(operations, model, { initial, budget: { timeMs: 600_000, memoryMb: 8192 } }));
    ms.push(performance.now() - began);
    // Only the first check's peak counts, because later checks reuse its memory.
    if (turn === 0) growthMb = Math.max(0, process.resourceUsage().maxRSS / 1024 - before / 2 ** 20);
  }
  return { valid, engine, ms, sortMs, growthMb };
}

function run(task: ChildTask): unknown {
  switch (task.task) {
    case "cold-recorded": {
      const histories = task.names.map(recordedHistory);
      return histories.map(timed);
    }
    case "cold-generated":
      return timed(registerOf(task.options));
    case "large":
      return large(task.options, task.repeat);
  }
}

const answer = run(JSON.parse(process.argv[2] ?? "null") as ChildTask);
console.log(JSON.stringify(answer));
