// Samples targets. Reads take time, so a sample records when they began and ended. Code that
// measures an interval must use the end that weakens its claim.
import { messageOf } from "../../common/index.js";
import {
  linkName,
  partOf,
  whyNotReady,
  type ClockReading,
  type Cluster,
  type DirectedLink,
  type DiskSpace,
  type PacketCounts,
  type WriteProbe,
  type LinkObservation,
  type NodeName,
  type NodeStatus,
  type ProcessObservation,
} from "../../cluster/index.js";
import type { ClientControl, ClientCounts } from "./client-control.js";
import type { Observation } from "./confirmation.js";
import { uniqueLinks } from "./view.js";

/** What a confirmation needs to see next. */
export interface Probes {
  readonly processes?: readonly NodeName[];
  readonly ready?: readonly NodeName[];
  readonly links?: boolean;
  /** Nodes whose own clocks are read. */
  readonly clocks?: readonly NodeName[];
  /** Nodes that get a probe write, and its size. */
  readonly writes?: { readonly nodes: readonly NodeName[]; readonly bytes: number };
  /** Packet counters of the links with a drop rule. */
  readonly packets?: boolean;
  /** Nodes whose free disk space is read. */
  readonly disks?: readonly NodeName[];
  /** Nodes whose client counters are read. */
  readonly clients?: readonly NodeName[];
  /** A probe that a user's fault brings. It is bounded, and never rejects. */
  readonly own?: () => Promise<Observation>;
  /** Fresh connection attempts: they cost the most, so they are asked for last. */
  readonly attempts?: readonly DirectedLink[];
}

export interface Sample {
  /** The nodes whose files were damaged. Only the confirmation of a heal gets them. */
  readonly corrupt?: readonly NodeName[];
  readonly startedMs: number;
  readonly endedMs: number;
  readonly processes: ReadonlyMap<NodeName, ProcessObservation>;
  readonly ready: ReadonlyMap<NodeName, boolean>;
  /** The reason for each node that is not ready. */
  readonly notReady?: ReadonlyMap<NodeName, string>;
  readonly links: ReadonlyMap<string, LinkObservation>;
  readonly attempts: ReadonlyMap<string, "accepted" | "refused">;
  /** The clocks as the nodes see them. */
  readonly clocks?: ReadonlyMap<NodeName, ClockReading>;
  readonly clients?: ReadonlyMap<NodeName, ClientCounts>;
  readonly disks?: ReadonlyMap<NodeName, DiskSpace>;
  readonly writes?: ReadonlyMap<NodeName, WriteProbe>;
  /** By link name. Absent if not requested or unreadable. */
  readonly packets?: ReadonlyMap<string, PacketCounts>;
  readonly own?: Observation | undefined;
  /** One sentence for each failed read. */
  readonly failures: readonly string[];
}

export interface Observer {
  poll(probes: Probes): Promise<Sample>;
}

/** Timeout of one read. */
const readTimeoutMs = 2_000;
/** A probe may have to start a program in a container, or to write to a slow disk. */
const probeTimeoutMs = 6_000;

/** The statuses of the nodes that answer. */
export async function statusesOf(
  cluster: Pick<Cluster, "nodes" | "status">,
  nodes = cluster.nodes,
): Promise<readonly NodeStatus[]> {
  const signal = AbortSignal.timeout(readTimeoutMs);
  const answers = await Promise.allSettled(nodes.map((node) => cluster.status(node, signal)));
  return answers.flatMap((answer) => (answer.status === "fulfilled" ? [answer.value] : []));
}

/** Rejects when `promise` takes longer than `limitMs`; the late result is ignored. */
export function withTimeLimit<T>(promise: Promise<T>, limitMs: number, what: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} took longer than ${limitMs} ms`)), limitMs);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

/**
 * Lets concurrent callers share a read. A caller that arrives during a read shares the next one,
 * because the running read may have begun before its fault.
 */
function shared<T>(read: () => Promise<T>): () => Promise<T> {
  let running: Promise<unknown> | null = null;
  let next: Promise<T> | null = null;
  const start = (): Promise<T> => {
    next = null;
    const started = read();
    const ended = started
      .catch(() => undefined)
      .finally(() => {
        if (running === ended) running = null;
      });
    running = ended;
    return started;
  };
  return () => (running === null ? start() : (next ??= running.then(start)));
}

export function createObserver(cluster: Cluster, nowMs: () => number, clients: ClientControl | null = null): Observer {
  // A late read stays the running one. New reads would queue up behind it, and all be late too.
  const readLinks = shared(() => partOf(cluster, "links").observe());

  return {
    async poll(probes) {
      const failures: string[] = [];
      /** Reads each node or link, and records errors in `failures`. */
      async function read<K extends string | DirectedLink, T>(
        what: string,
        targets: readonly K[] = [],
        one: (target: K) => Promise<T>,
        limitMs = readTimeoutMs,
      ): Promise<ReadonlyMap<K, T>> {
        const found = new Map<K, T>();
        const reads = targets.map(async (target) => {
          try {
            found.set(target, await withTimeLimit(one(target), limitMs, "looking"));
          } catch (error) {
            failures.push(`${what} of ${typeof target === "string" ? target : linkName(target)}: ${messageOf(error)}`);
          }
        });
        await Promise.all(reads);
        return found;
      }
      const status = (node: NodeName): Promise<NodeStatus> => cluster.status(node, AbortSignal.timeout(readTimeoutMs));
      const dialled = uniqueLinks(probes.attempts ?? []);
      const startedMs = nowMs();
      const [processes, reasons, clocks, packets, writes, disks, links, attempts] = await Promise.all([
        read("process", probes.processes, (node) => cluster.processes.observe(node)),
        // A node that does not answer is not ready. That is not a failed read.
        Promise.all((probes.ready ?? []).map(async (node) => [node, await whyNotReady(status(node))] as const)),
        read("clock", probes.clocks, (node) => partOf(cluster, "clocks").observe(node)),
        read("packets", probes.packets === true ? ["links"] : [], () => partOf(cluster, "packets").observe()),
        read(
          "writes",
          probes.writes?.nodes,
          (node) => partOf(cluster, "resources").probeWrites(node, probes.writes?.bytes ?? 0),
          probeTimeoutMs,
        ),
        read("disk", probes.disks, (node) => partOf(cluster, "resources").observeDisk(node)),
        read("bytes", probes.links === true ? ["links"] : [], readLinks, probeTimeoutMs),
        read("attempt", dialled, (link) => partOf(cluster, "links").attempt(link), probeTimeoutMs),
      ]);
      const own = probes.own === undefined ? undefined : await probes.own();
      const counts = packets.get("links");
      return {
        startedMs,
        endedMs: nowMs(),
        processes,
        ready: new Map(reasons.map(([node, why]) => [node, why === null])),
        notReady: new Map(reasons.flatMap(([node, why]) => (why === null ? [] : [[node, why] as const]))),
        links: new Map(links.get("links")?.map((one) => [linkName(one.link), one])),
        clocks,
        attempts: new Map([...attempts].map(([link, answer]) => [linkName(link), answer])),
        clients: new Map(clients === null ? [] : probes.clients?.map((node) => [node, clients.counts(node)])),
        disks,
        writes,
        own,
        failures,
        ...(counts === undefined ? {} : { packets: new Map(counts.map((one) => [linkName(one.link), one])) }),
      };
    },
  };
}

/** The bytes that have entered and left these links so far. */
export async function bytesOn(cluster: Cluster, links: readonly DirectedLink[]) {
  const names = links.map(linkName);
  const seen = (await partOf(cluster, "links").observe()).filter(({ link }) => names.includes(linkName(link)));
  const sum = (name: "offeredBytes" | "deliveredBytes"): number => seen.reduce((bytes, one) => bytes + one[name], 0);
  return { offered: sum("offeredBytes"), delivered: sum("deliveredBytes") };
}
