// Finds out before the load whether the clock of a real node can be moved, by moving it a little.
import { readlinkSync } from "node:fs";
import { setTimeout as elapse } from "node:timers/promises";
import { messageOf } from "../../history/index.js";
import { allOrFirstError } from "../common/all-or-first-error.js";
import { offsetInside, reportClock, serversAmong, whyOutOfReach, type Server } from "./clock-inside.js";
import { ClusterError } from "../cluster.js";
import type { NodeClock } from "./fake-clock.js";
import { harmOf } from "./faketime.js";
import type { NodeName } from "../names.js";
import type { ClockReading } from "../parts.js";
import { UsageError } from "../usage-error.js";

export interface ClockOfNode {
  readonly node: NodeName;
  readonly clock: NodeClock;
  readonly clientPort: number;
  /** Its processes, as this machine's kernel knows them. Empty if they run on another. */
  pids(): Promise<readonly number[]>;
  /** The clock in its status, if that has one. Rejects if the node does not answer. */
  reported(): Promise<ClockReading | undefined>;
}

/** Less than any fault, and more than the error of a reading. */
const checkOffsetMs = 50;
const toleranceMs = 20;
/** A node has this long, and at least so many status requests, to read its clock. */
const checkMs = 3_000;
const minPolls = 10;
const pollEveryMs = 50;

/** Refuses faults of clocks: exit code 254. */
export const clocksUnsupported = (why: string, advice: string): UsageError =>
  new UsageError(`faults of clocks are refused: ${why}`, advice);

const serversOf = async (one: ClockOfNode): Promise<readonly Server[]> =>
  serversAmong(await one.pids(), one.clientPort);

/** The clock of the process that serves clients, as of its last reading. Throws if it cannot be seen. */
export async function readNodeClock(one: ClockOfNode): Promise<ClockReading> {
  const servers = (await serversOf(one)).filter(({ servesClients }) => servesClients);
  const distance = (offsetMs: number): number => Math.abs(offsetMs - one.clock.offsetMs);
  // Workers share their port, and an idle one has not read the clock lately.
  const [offsetMs] = servers.flatMap(({ pid }) => offsetInside(pid) ?? []).sort((a, b) => distance(a) - distance(b));
  if (offsetMs === undefined)
    throw new ClusterError("Minos sees no process that serves its clients and has libfaketime");
  const monotonicMs = performance.now();
  return { wallMs: monotonicMs + offsetMs, monotonicMs };
}

/** Throws UsageError if the library harms programs, or if a node's clock does not follow it. */
export async function tryClocks(all: readonly ClockOfNode[], signal: AbortSignal): Promise<void> {
  const harm = all[0] === undefined ? null : await harmOf(all[0].clock.environment({}));
  if (harm !== null)
    throw clocksUnsupported(
      `this machine's libfaketime would harm the nodes: ${harm}`,
      "install libfaketime 0.9.11 or later in /usr/local/lib/faketime",
    );
  await allOrFirstError(all.map((one) => tryClock(one, signal)));
}

/** Moves the node's clock and puts it back. The node must follow both times. */
async function tryClock(one: ClockOfNode, signal: AbortSignal): Promise<void> {
  const { node, clock } = one;
  const unsupported = async (otherwise: string): Promise<UsageError> => {
    const [cause] = (await serversOf(one)).flatMap((server) => whyOutOfReach(server) ?? []);
    return clocksUnsupported(`on ${node}, ${cause?.why ?? otherwise}`, cause?.advice ?? reportClock);
  };
  // The check of the library has shown only that Node.js can bear its flaws.
  if (
    clock.isAsInstalled &&
    (await serversOf(one)).some(({ pid }) => readlinkSync(`/proc/${pid}/exe`) !== process.execPath)
  )
    throw clocksUnsupported(
      "the run's folder is mounted noexec, so nodes cannot load a harmless copy of libfaketime",
      "name another place with --results",
    );
  const first = await one.reported();
  const aheadMs = ({ wallMs, monotonicMs }: ClockReading): number => wallMs - monotonicMs;
  const beforeMs = first === undefined ? 0 : aheadMs(first);
  // Unless the node reports its time itself, no server of it may read the time past the library.
  if (first === undefined && (await serversOf(one)).some((server) => whyOutOfReach(server) !== null))
    throw await unsupported("a process is out of reach");
  for (const offsetMs of [checkOffsetMs, 0]) {
    await clock.set(offsetMs === 0 ? null : { how: "jump", offsetMs });
    const endMs = performance.now() + checkMs;
    for (let polls = 1; ; polls += 1) {
      let why = `the server read no time of day within ${checkMs / 1000} s, so nothing would confirm that its clock moved`;
      try {
        const reading = (await one.reported()) ?? (await readNodeClock(one));
        if (Math.abs(aheadMs(reading) - beforeMs - offsetMs) <= toleranceMs) break;
        if (first !== undefined) why = "the clock in the status did not move when Minos moved the node's clock";
      } catch (error) {
        why = `the clock cannot be seen: ${messageOf(error)}`;
      }
      if (polls >= minPolls && performance.now() > endMs) throw await unsupported(why);
      await elapse(pollEveryMs, undefined, { signal });
    }
  }
}
