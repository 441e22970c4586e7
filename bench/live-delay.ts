// Measures how soon a run sees a violation, and what the checks cost until then.
//   npm run bench:live-delay -- [operations, default 1000000]
// Each row feeds a generated history of one key, with a stale read in its last quarter, to the code
// that watches a real run. The clock skips the pauses, but the checks take their true time.
import { linearizable } from "../checker/index.js";
import type { HistoryEvent } from "../history/index.js";
import { watchPrefix } from "../run/watch-prefix.js";
import { eventsOf, registerHistory, type RegisterHistoryOptions } from "./checker-histories.js";
import { quantile } from "./results.js";

function measure(options: RegisterHistoryOptions): string {
  const operations = registerHistory({ ...options, staleRead: true });
  const correct = registerHistory(options);
  const staleNs = operations.find(
    ({ output }, at) => JSON.stringify(output) !== JSON.stringify(correct[at]?.output),
  )?.returnNs;
  const events: HistoryEvent[] = [];
  const checksMs: number[] = [];
  const state: { listener?: (event: HistoryEvent) => void; timer?: { atNs: number; look: () => void }; end?: string } =
    {};
  let [eventNs, lookBeganMs] = [0, NaN];
  const now = (): number => eventNs + (Number.isNaN(lookBeganMs) ? 0 : (performance.now() - lookBeganMs) * 1e6);
  watchPrefix({
    checkers: [linearizable("cas-register")],
    known: { initial: null },
    recorder: { events, subscribe: (listener) => ((state.listener = listener), () => undefined) },
    clock: { now, at: (atNs, look) => ((state.timer = { atNs, look }), () => undefined) },
    isVirtual: false,
    onViolation: () => (state.end = `${((now() - (staleNs ?? NaN)) / 1e9).toFixed(2)} s`),
    onGivenUp: (why) => (state.end = why),
  });
  for (const event of eventsOf(operations)) {
    if ("time" in event) eventNs = event.time;
    events.push(event);
    state.listener?.(event);
    const { timer } = state;
    if (timer === undefined || timer.atNs > eventNs) continue;
    delete state.timer;
    lookBeganMs = performance.now();
    timer.look();
    checksMs.push(performance.now() - lookBeganMs);
    lookBeganMs = NaN;
    if (state.end !== undefined) break;
  }
  const share = (100 * checksMs.reduce((sum, ms) => sum + ms, 0)) / (eventNs / 1e6);
  const lastMs = checksMs.pop() ?? 0;
  const cells = [
    `${options.values}, ${100 * options.unknownShare} % unknown`,
    Math.round(events.length / 2).toLocaleString("en"),
    Math.round(events.length / 2 / (eventNs / 1e9)).toLocaleString("en"),
    state.end ?? "not seen",
    `${share.toFixed(1)} %`,
    ...[quantile(checksMs, 0.5), quantile(checksMs, 1), lastMs].map((ms) => `${ms.toFixed(1)} ms`),
  ];
  return `| ${cells.join(" | ")} |`;
}

const operations = Number(process.argv[2] ?? 1_000_000);
console.log("| values | operations | each second | seen after | of a core | median check | longest | the last |");
console.log("| --- | --: | --: | --: | --: | --: | --: | --: |");
for (const [values, unknownShare] of [
  ["unique", 0],
  ["unique", 0.01],
  [8, 0],
  [8, 0.001],
] as const)
  console.log(measure({ seed: 1, operations, clients: 12, values, unknownShare }));
