// Measures how soon a run sees a violation, and what the checks cost until then.
//   npm run bench -- live-delay [operations, default 1000000]
// Each row feeds a generated history of one key to the code that watches a real run. One of its last
// reads is wrong. The clock skips the pauses, and the checks take the processor time that they need.
import { linearizable } from "../checker/index.js";
import { History, type HistoryEvent } from "../history/index.js";
import { watchPrefix } from "../run/index.js";
import { eventsOf, registerHistory, type RegisterHistoryOptions } from "./checker-histories.js";
import { quantile } from "./results.js";

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** `slowdown` stretches the times of the history. */
function measure(options: RegisterHistoryOptions, slowdown: number): string {
  const operations = registerHistory({ ...options, operations: options.operations + 50_000 }).map((one) => ({
    ...one,
    callNs: one.callNs * slowdown,
    returnNs: one.returnNs === null ? null : one.returnNs * slowdown,
  }));
  const readFrom = (from: number) =>
    operations.find((one) => one.index >= from && one.function === "get" && one.outcome === "ok");
  const wrong = readFrom(options.operations);
  // With few values, an old one may be right again.
  const output = options.values === "unique" ? (readFrom(options.operations - 500)?.output ?? null) : -1;
  if (wrong !== undefined) operations[wrong.index] = { ...wrong, output };
  const history = new History();
  const checksMs: number[] = [];
  const state: { listener?: (event: HistoryEvent) => void; timer?: { atNs: number; check: () => void }; end?: string } =
    {};
  let eventNs = 0;
  let checkBeganMs = NaN;
  const now = (): number => eventNs + (Number.isNaN(checkBeganMs) ? 0 : (cpuMs() - checkBeganMs) * 1e6);
  watchPrefix({
    checkers: [linearizable("cas-register")],
    known: { initial: null },
    recorder: {
      history,
      subscribe: (listener) => {
        state.listener = listener;
        return () => undefined;
      },
    },
    clock: {
      now,
      at: (atNs, check) => {
        state.timer = { atNs, check };
        return () => undefined;
      },
    },
    isVirtual: false,
    onViolation: () => {
      state.end = `${((now() - (wrong?.returnNs ?? NaN)) / 1e9).toFixed(2)} s`;
    },
    onGivenUp: (why) => {
      state.end = why;
    },
  });
  for (const event of eventsOf(operations)) {
    if ("time" in event) eventNs = event.time;
    history.append(event);
    state.listener?.(event);
    const { timer } = state;
    if (timer === undefined || timer.atNs > eventNs) continue;
    delete state.timer;
    checkBeganMs = cpuMs();
    timer.check();
    checksMs.push(cpuMs() - checkBeganMs);
    checkBeganMs = NaN;
    if (state.end !== undefined) break;
  }
  const share = (100 * checksMs.reduce((sum, ms) => sum + ms, 0)) / (eventNs / 1e6);
  const lastMs = checksMs.pop() ?? 0;
  const cells = [
    `${options.values}, ${100 * options.unknownShare} % unknown`,
    Math.round(history.events.length / 2).toLocaleString("en"),
    Math.round(history.events.length / 2 / (eventNs / 1e9)).toLocaleString("en"),
    state.end ?? "not seen",
    `${share.toFixed(1)} %`,
    ...[quantile(checksMs, 0.5), quantile(checksMs, 1), lastMs].map((ms) => `${ms.toFixed(1)} ms`),
  ];
  return `| ${cells.join(" | ")} |`;
}

// The budgets of the searches count processor time too, so that other work does not end them.
performance.now = cpuMs;
const operations = Number(process.argv[2] ?? 1_000_000);
console.log("| values | operations | each second | seen after | of a core | median check | longest | the last |");
console.log("| --- | --: | --: | --: | --: | --: | --: | --: |");
const rows = [
  ["unique", 0, 1],
  ["unique", 0.01, 1],
  [8, 0, 1],
  [8, 0, 10],
  [8, 0.001, 10],
] as const;
for (const [values, unknownShare, slowdown] of rows)
  console.log(measure({ seed: 1, operations, clients: 12, values, unknownShare }, slowdown));
