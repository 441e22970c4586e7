// Reads the byte counts of links from the kernel, for a real Toxiproxy. Toxiproxy's own metrics change only when a
// connection closes, which is too late to confirm a fault. So Minos samples the counters of its sockets with `ss`.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { CounterSource, MeshView } from "./counter-source.js";
import { TrafficTracker } from "./kernel/traffic-tracker.js";
import { classifySockets, parseSs } from "./kernel/ss.js";
import type { LinkCounters, ReadTime } from "./types.js";

/** The output of `ss`, and when it was read. */
export interface SsReading {
  readonly output: string;
  readonly read: ReadTime;
}

/**
 * Returns a source that counts bytes by sampling sockets. `runSs` runs `ss -4tineHO` in Toxiproxy's network namespace.
 *
 * What a socket carries between its last sample and its close is never counted, so samples must be frequent. Only the
 * proxies of links may dial a node's peer port. If a client's proxy dialled it too, its socket would look like theirs,
 * and its bytes would be counted for a link.
 */
export function kernelCounters(runSs: () => Promise<SsReading>, sampleEveryMs = 400): CounterSource {
  const tracker = new TrafficTracker();
  return {
    sampleEveryMs,
    async sample<Node extends string>(view: MeshView<Node>): Promise<readonly LinkCounters<Node>[]> {
      const { output, read } = await runSs();
      tracker.enter(view, classifySockets(view, parseSs(output)));
      return tracker.counters(view).map((counters) => ({ ...counters, read }));
    },
  };
}

const runFile = promisify(execFile);
const ssTimeoutMs = 3000;
const maxSsBytes = 64 << 20;

/** Runs `ss -4tineHO` on this machine. Rejects when `ss` is missing. */
export async function runSsLocally(): Promise<SsReading> {
  const startedMs = performance.now();
  const { stdout } = await runFile("ss", ["-4tineHO"], { timeout: ssTimeoutMs, maxBuffer: maxSsBytes });
  return { output: stdout, read: { startedMs, endedMs: performance.now() } };
}
