// What a run on real nodes does so that its faults can test something: it waits for a write, and notes their work.
import { linkName, type Cluster, type Runtime } from "../../cluster/index.js";
import type { Recorder } from "../../history/index.js";
import { afterFirstWrite } from "../prepare/prepare.js";
import type { Recording } from "./recording.js";
import type { PreparedTest } from "../prepare/test.js";
import { hasWrites, keysChanged } from "../../workloads/index.js";

/** A long run does not wait longer for a system that never writes, unless its recovery bound says so. */
const maxWaitMs = 60_000;

export const waitsForWrite = ({ plan, workload, on }: PreparedTest): boolean =>
  plan.nemesis.options[afterFirstWrite] === true && on.isVirtual !== true && hasWrites(workload);

/**
 * Waits until a write is acknowledged. Call it before the load begins. Resolves to false, and notes that in
 * the history, if none is acknowledged in time.
 */
export async function untilFirstWrite(
  { plan, workload }: Pick<PreparedTest, "plan" | "workload">,
  recorder: Pick<Recorder, "subscribe">,
  recording: Pick<Recording, "record" | "stop">,
  runtime: Pick<Runtime, "delay">,
): Promise<boolean> {
  const written = new AbortController();
  const unsubscribe = recorder.subscribe((event) => {
    // The answer of a transaction repeats its steps.
    if (event.type === "ok" && keysChanged({ ...event, input: event.output }, workload).length > 0) written.abort();
  });
  const boundMs = Math.max(plan.recovery_bound_ms, Math.min(plan.time_limit_ms, maxWaitMs));
  await runtime.delay(boundMs, AbortSignal.any([written.signal, recording.stop.signal])).finally(unsubscribe);
  if (written.signal.aborted || recording.stop.signal.aborted) return true;
  recording.record({ type: "runner", what: "no-write", detail: { waited_ms: boundMs } });
  return false;
}

/**
 * Begins to count the bytes between the nodes. The returned function notes which links have carried some since,
 * and what the nodes did with their disks around power cuts.
 */
export function watchWork(cluster: Cluster, recording: Pick<Recording, "record">): () => Promise<void> {
  // A cluster that carries the messages itself counts them anyway.
  const links = cluster.messages === undefined ? cluster.links : undefined;
  const observe = async () => (cluster.nodes.length < 2 ? undefined : links?.observe().catch(() => undefined));
  const first = observe();
  return async () => {
    for (const node of cluster.nodes) {
      const cuts = (await cluster.power?.cuts?.(node).catch(() => undefined)) ?? [];
      if (cuts.length > 0) recording.record({ type: "runner", what: "power-cuts", detail: { node, cuts } });
    }
    const [before, after] = await Promise.all([first, observe()]);
    if (before === undefined || after === undefined) return;
    const offered = new Map(before.map(({ link, offeredBytes }) => [linkName(link), offeredBytes]));
    const used = after.filter(({ link, offeredBytes }) => offeredBytes !== offered.get(linkName(link)));
    recording.record({ type: "runner", what: "used-links", detail: { links: used.map(({ link }) => linkName(link)) } });
  };
}
