// Measures how soon the live checker reports a violation.
//   npm run bench:live-delay -- [runs, default 50]
// Each run feeds a generated history with a stale read to a running worker, in real time. It has
// 12 clients on one key, a few thousand operations per second, and 2 % unknown outcomes.
// Prints the delays after the deciding event and after the stale read's return. It also prints
// this process's timer lag, which the machine causes and not the checker.
import { setTimeout as elapse } from "node:timers/promises";
import type { LiveVerdict } from "../checker/index.js";
import { watchInWorker } from "../checker/index.js";
import { eventsOf, registerHistory } from "./checker-histories.js";
import { quantile } from "./results.js";

interface Delays {
  readonly afterEventMs: number;
  readonly afterReturnMs: number;
  readonly latestTimerMs: number;
}

async function run(seed: number): Promise<Delays | null> {
  const events = eventsOf(
    registerHistory({ seed, operations: 1_500, clients: 12, values: "unique", unknownShare: 0.02, staleRead: true }),
  );
  const heard: { readonly verdict: LiveVerdict; readonly decidedByNs: number; readonly atMs: number }[] = [];
  const live = watchInWorker({
    model: "cas-register",
    initial: null,
    onVerdict: (verdict, decidedByNs) => {
      heard.push({ verdict, decidedByNs: decidedByNs ?? 0, atMs: performance.now() });
    },
  });
  for (const event of events.slice(0, 1)) live.feed(event);
  while (live.behind > 0) await elapse(1);
  const fedAtMs = new Map<number, number>();
  const startedMs = performance.now();
  let latestTimerMs = 0;
  let at = 1;
  while (at < events.length && heard.length === 0) {
    const beforeMs = performance.now();
    await elapse(1);
    latestTimerMs = Math.max(latestTimerMs, performance.now() - beforeMs - 1);
    for (; at < events.length; at++) {
      const event = events[at];
      if (event === undefined) break;
      const timeNs = "time" in event ? event.time : 0;
      if (timeNs / 1e6 > performance.now() - startedMs) break;
      fedAtMs.set(timeNs, performance.now());
      live.feed(event);
    }
  }
  await live.end();
  const [found] = heard;
  if (found === undefined || found.verdict.valid !== false) return null;
  const since = (timeNs: number): number => found.atMs - (fedAtMs.get(timeNs) ?? 0);
  const afterReturnMs = since(found.verdict.violation.operation.returnNs ?? 0);
  return { afterEventMs: since(found.decidedByNs), afterReturnMs, latestTimerMs };
}

function percentiles(values: readonly number[]): string {
  const at = (share: number): string => quantile(values, share).toFixed(1);
  return `p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, greatest ${at(1)} ms`;
}

const runs = Number(process.argv[2] ?? 50);
const seen: Delays[] = [];
for (let seed = 1; seed <= runs; seed++) {
  const delays = await run(seed);
  if (delays !== null) seen.push(delays);
}
console.log(`${seen.length} of ${runs} runs ended with a violation`);
console.log(`after the last event waited for: ${percentiles(seen.map(({ afterEventMs }) => afterEventMs))}`);
console.log(`after the offending return:      ${percentiles(seen.map(({ afterReturnMs }) => afterReturnMs))}`);
console.log(`latest timer of a run:           ${percentiles(seen.map(({ latestTimerMs }) => latestTimerMs))}`);
