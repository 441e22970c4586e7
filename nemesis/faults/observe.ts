// Takes samples of a cluster, from which confirmations (`confirmation.ts`) judge whether a fault is on.
//
// A confirmation says what it needs (`Probes`), and the observer reads all of that at once (`Sample`). A read that
// fails or hangs does not fail the sample: its entry is missing, and `failures` says why.
//
// Reads take time, so a sample records when they began and when they ended. Code that measures the time between two
// samples must use the bounds that weaken its claim. "At least this long" is `later.startedMs - earlier.endedMs`.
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
  /** Nodes whose process state is read. */
  readonly processes?: readonly NodeName[];
  /** Nodes that are asked whether they are ready. */
  readonly ready?: readonly NodeName[];
  /** Whether the byte and connection counts of all links are read. */
  readonly links?: boolean;
  /** Nodes whose own clocks are read. */
  readonly clocks?: readonly NodeName[];
  /** Nodes on whose disks a test write is timed, and the size of that write. */
  readonly writes?: { readonly nodes: readonly NodeName[]; readonly bytes: number };
  /** Whether the packet counters are read. Only links with the fault `packet-loss` have them. */
  readonly packets?: boolean;
  /** Nodes whose free disk space is read. */
  readonly disks?: readonly NodeName[];
  /** Nodes whose client counters are read. */
  readonly clients?: readonly NodeName[];
  /** A probe that the fault brings itself, as a user's fault does. It must end in time, and never reject. */
  readonly custom?: () => Promise<Observation>;
  /** Links on which a new connection is attempted. This costs the most, so confirmations ask for it last. */
  readonly attempts?: readonly DirectedLink[];
}

/** The answers to `Probes`. Links are keyed by their names, such as "n1>n2". */
export interface Sample {
  /** The nodes whose files were damaged. The executor adds this only to the samples that confirm a heal. */
  readonly corrupt?: readonly NodeName[];
  readonly startedMs: number;
  readonly endedMs: number;
  readonly processes: ReadonlyMap<NodeName, ProcessObservation>;
  readonly ready: ReadonlyMap<NodeName, boolean>;
  /** The reason for each node that is not ready. */
  readonly notReady?: ReadonlyMap<NodeName, string>;
  readonly links: ReadonlyMap<string, LinkObservation>;
  /** Whether each link of `Probes.attempts` accepted a new connection. */
  readonly attempts: ReadonlyMap<string, "accepted" | "refused">;
  /** The clocks as the nodes see them. */
  readonly clocks?: ReadonlyMap<NodeName, ClockReading>;
  readonly clients?: ReadonlyMap<NodeName, ClientCounts>;
  readonly disks?: ReadonlyMap<NodeName, DiskSpace>;
  readonly writes?: ReadonlyMap<NodeName, WriteProbe>;
  /** Absent if the counters were not asked for, or could not be read. */
  readonly packets?: ReadonlyMap<string, PacketCounts>;
  /** The result of `Probes.custom`. */
  readonly custom?: Observation | undefined;
  /** One sentence for each failed read. */
  readonly failures: readonly string[];
}

export interface Observer {
  poll(probes: Probes): Promise<Sample>;
}

/** Timeout of one read. */
const readTimeoutMs = 2_000;
/** The timeout of a slow read, which may have to start a program in a container, or to write to a slow disk. */
const probeTimeoutMs = 6_000;

/** The statuses of the nodes that answer. */
export async function statusesOf(
  cluster: Pick<Cluster, "nodes" | "status">,
  nodes = cluster.nodes,
): Promise<readonly NodeStatus[]> {
  const signal = AbortSignal.timeout(readTimeoutMs);
  const answers = await Promise.allSettled(nodes.map((node) => cluster.status(node, signal)));
  return answers.filter((answer) => answer.status === "fulfilled").map(({ value }) => value);
}

/** Rejects when `promise` takes longer than `limitMs`; the late result is ignored. */
export function withTimeLimit<T>(promise: Promise<T>, limitMs: number, description: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${description} took longer than ${limitMs} ms`)), limitMs);
  });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}

/**
 * Lets concurrent callers share a read. A caller that arrives during a read does not get that read's result, because
 * the read may have begun before the caller's fault. All such callers share the next read instead.
 */
function shareReads<T>(read: () => Promise<T>): () => Promise<T> {
  /** Settles when the read under way has ended. It is null if there is none. */
  let running: Promise<unknown> | null = null;
  /** The read that begins when the running one has ended. */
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

  return () => {
    if (running === null) return start();
    next ??= running.then(start);
    return next;
  };
}

export function createObserver(cluster: Cluster, nowMs: () => number, clients: ClientControl | null = null): Observer {
  // `readEach` puts its time limit around `readLinks`, and not inside it. So a read that has timed out still counts as
  // running, and no new one begins meanwhile. Otherwise the new reads would queue up behind it, and all be late too.
  const readLinks = shareReads(() => partOf(cluster, "links").observe());
  const statusOf = (node: NodeName): Promise<NodeStatus> => cluster.status(node, AbortSignal.timeout(readTimeoutMs));

  return {
    async poll(probes) {
      const failures: string[] = [];

      /** Reads `subject` of each node or link. A target whose read fails gets an entry in `failures`, and no result. */
      async function readEach<Target extends string | DirectedLink, Result>(
        subject: string,
        targets: readonly Target[] = [],
        read: (target: Target) => Promise<Result>,
        limitMs = readTimeoutMs,
      ): Promise<ReadonlyMap<Target, Result>> {
        const results = new Map<Target, Result>();
        const reads = targets.map(async (target) => {
          try {
            results.set(target, await withTimeLimit(read(target), limitMs, "looking"));
          } catch (error) {
            const name = typeof target === "string" ? target : linkName(target);
            failures.push(`${subject} of ${name}: ${messageOf(error)}`);
          }
        });
        await Promise.all(reads);
        return results;
      }

      const dialled = uniqueLinks(probes.attempts ?? []);
      const startedMs = nowMs();
      // Packets and bytes are read for all links in one call. So `readEach` gets a single dummy target for them, which
      // is called "links".
      const [processes, readiness, clocks, packets, writes, disks, links, attempts] = await Promise.all([
        readEach("process", probes.processes, (node) => cluster.processes.observe(node)),
        // A node that does not answer is not ready. That is not a failed read.
        Promise.all((probes.ready ?? []).map(async (node) => [node, await whyNotReady(statusOf(node))] as const)),
        readEach("clock", probes.clocks, (node) => partOf(cluster, "clocks").observe(node)),
        readEach("packets", probes.packets === true ? ["links"] : [], () => partOf(cluster, "packets").observe()),
        readEach(
          "writes",
          probes.writes?.nodes,
          (node) => partOf(cluster, "resources").probeWrites(node, probes.writes?.bytes ?? 0),
          probeTimeoutMs,
        ),
        readEach("disk", probes.disks, (node) => partOf(cluster, "resources").observeDisk(node)),
        readEach("bytes", probes.links === true ? ["links"] : [], readLinks, probeTimeoutMs),
        readEach("attempt", dialled, (link) => partOf(cluster, "links").attempt(link), probeTimeoutMs),
      ]);
      const custom = probes.custom === undefined ? undefined : await probes.custom();

      const notReady = new Map<NodeName, string>();
      for (const [node, reason] of readiness) if (reason !== null) notReady.set(node, reason);
      const packetCounts = packets.get("links");
      return {
        startedMs,
        endedMs: nowMs(),
        processes,
        ready: new Map(readiness.map(([node, reason]) => [node, reason === null])),
        notReady,
        links: byLinkName(links.get("links") ?? []),
        clocks,
        attempts: new Map([...attempts].map(([link, answer]) => [linkName(link), answer])),
        clients: new Map(clients === null ? [] : probes.clients?.map((node) => [node, clients.counts(node)])),
        disks,
        writes,
        custom,
        failures,
        ...(packetCounts === undefined ? {} : { packets: byLinkName(packetCounts) }),
      };
    },
  };
}

function byLinkName<T extends { readonly link: DirectedLink }>(items: readonly T[]): ReadonlyMap<string, T> {
  return new Map(items.map((item) => [linkName(item.link), item]));
}

/** The bytes that have entered (`offered`) and left (`delivered`) these links so far, all together. */
export async function bytesOn(cluster: Cluster, links: readonly DirectedLink[]) {
  const names = links.map(linkName);
  const allLinks = await partOf(cluster, "links").observe();
  const wanted = allLinks.filter(({ link }) => names.includes(linkName(link)));
  return {
    offered: wanted.reduce((sum, { offeredBytes }) => sum + offeredBytes, 0),
    delivered: wanted.reduce((sum, { deliveredBytes }) => sum + deliveredBytes, 0),
  };
}
