// Establishes a system's table of errors. Each test provokes one error on the real system, heals
// the cluster, and checks whether the writes with this error took effect.
import { afterAll, expect, test } from "vitest";
import { systemNamed } from "../../plan/index.js";
import { invokeClient, type Client, type ClientReply, type ClientRequest, type NodeName } from "../../cluster/index.js";
import type { BenchCluster } from "../../cluster/testing/bench-cluster.js";
import { until } from "../../cluster/testing/until.js";
import type { CatalogueEntry } from "../common/entry.js";
import { bootBench, removeBench } from "./booted.js";
import { describeInstalled } from "./installed.js";

/** A healthy cluster of the system's default size, with a connected client at each node. */
export interface ErrorScene {
  readonly bench: BenchCluster;
  readonly cluster: BenchCluster["cluster"];
  /** The first node, if the system has no leader. */
  readonly leader: NodeName;
  readonly followers: readonly [NodeName, NodeName];
  /** Sends a new write through the node's client. Default time limit: 15 s. */
  readonly write: (node: NodeName, timeoutMs?: number) => Promise<ClientReply>;
}

export interface Provocation {
  /** As for `--set`. */
  readonly settings?: string;
  /**
   * Makes at least one `write` end with the error. It need not heal the cluster.
   * An error with the outcome `ok` never shows in a reply, so this must assert its effect itself.
   */
  provoke(scene: ErrorScene): Promise<unknown>;
  /** The provocation makes such a write take effect, which proves that `fail` would be wrong. */
  readonly takesEffect?: true;
  /** The client meets the error while it connects, before it sends the write. */
  readonly whileConnecting?: true;
  /** The healed cluster is fit for the next provocation, which saves a boot. Both must have the same settings. */
  readonly keepsCluster?: true;
}

/** How to write numbers to a system, and how to find them again. */
export interface Writes {
  request(id: number): ClientRequest;
  /** Those of the numbers that the healed cluster holds. */
  find(bench: BenchCluster, leader: NodeName, ids: readonly number[]): Promise<readonly number[]>;
}

export const registerWrites: Writes = {
  request: (id) => ({ function: "put", key: `k${id}`, input: id }),
  async find(bench, leader, ids) {
    const found: number[] = [];
    for (const id of ids) if ((await bench.operateUntilOk(leader, "get", `k${id}`, null)).output === id) found.push(id);
    return found;
  },
};

/**
 * Registers a test for each error of the entry. `provocations` has one for each error's name, in the
 * order of the tests. `settings` hold for those that name none.
 */
export function describeErrors(
  entry: CatalogueEntry,
  provocations: Readonly<Record<string, Provocation>>,
  writes: Writes = registerWrites,
  settings = "",
): Promise<void> {
  return describeInstalled(entry, `the errors of ${entry.name} ${settings}`.trim(), () => {
    const order = Object.keys(provocations);
    const errors = entry.errors.toSorted((first, second) => order.indexOf(first.name) - order.indexOf(second.name));

    // The writer stays with its cluster, so that no number is written twice.
    let kept: Writer | null = null;
    afterAll(async () => {
      if (kept !== null) await removeBench(kept.bench);
    });

    test.for(errors)("$name has the outcome $outcome", async ({ name, outcome }, { onTestFinished }) => {
      const provocation = provocations[name];
      if (provocation === undefined) throw new Error(`no test provokes "${name}"`);

      const system = await systemNamed(entry.name, { settings: provocation.settings ?? settings });
      const writer = kept ?? new Writer(await bootBench(system), writes);
      kept = null;
      const { bench } = writer;
      const { cluster } = bench;
      onTestFinished(async ({ task }) => {
        writer.closeClients();
        if (provocation.keepsCluster && task.result?.state === "pass") kept = writer;
        else await removeBench(bench);
      });

      const { leader } = await writer.untilAcknowledged();
      const followers = cluster.nodes.filter((node) => node !== leader) as [NodeName, NodeName];
      for (const node of followers) await writer.write(node);

      const first = writer.sent;
      await provocation.provoke({ bench, cluster, leader, followers, write: writer.write });
      if (outcome === "ok") return expect.hasAssertions();
      const replies = [...writer.replies].filter(([id]) => id > first);
      const error = provocation.whileConnecting ? `not connected: ${name}` : name;
      expect(replies.map(([, reply]) => `${reply.outcome}: ${reply.error}`)).toContain(`${outcome}: ${error}`);

      await cluster.healEverything();
      await bench.untilReady();
      // This write follows all earlier ones, and shows that `find` can find a write.
      const last = await writer.untilAcknowledged();
      const ids = replies.filter(([, reply]) => reply.error === error).map(([id]) => id);
      const found = await writes.find(bench, last.leader, [...ids, last.id]);
      expect(found).toContain(last.id);
      if (outcome === "fail") expect(found).toEqual([last.id]);
      if (provocation.takesEffect) expect(found.length).toBeGreaterThan(1);
    });
  });
}

/** Numbers the writes, and keeps clients as a run does: until an outcome is indeterminate. */
class Writer {
  readonly replies = new Map<number, ClientReply>();
  sent = 0;
  readonly #idle = new Map<NodeName, Client[]>();
  readonly #all = new Set<Client>();

  constructor(
    readonly bench: BenchCluster,
    private readonly writes: Writes,
  ) {}

  readonly write = async (node: NodeName, timeoutMs = 15_000): Promise<ClientReply> => {
    const { cluster, options } = this.bench;
    this.sent += 1;
    const id = this.sent;
    const idle = this.#idle.get(node)?.pop();
    const client = idle ?? (await options.system.connect(cluster.clientAddress(node), new AbortController().signal));
    this.#all.add(client);
    const hooks = { called: () => undefined, returned: () => undefined };
    const reply = await invokeClient(async () => client, { ...this.writes.request(id), timeoutMs }, hooks);
    if (reply.outcome !== "info") this.#idle.set(node, [...(this.#idle.get(node) ?? []), client]);
    this.replies.set(id, reply);
    return reply;
  };

  /** Waits until the nodes name one leader, and that leader acknowledges a write. */
  untilAcknowledged(): Promise<{ readonly leader: NodeName; readonly id: number }> {
    const { cluster, options } = this.bench;
    const tryOnce = async () => {
      const statuses = await Promise.all(cluster.nodes.map((node) => cluster.status(node, AbortSignal.timeout(5_000))));
      const named = new Set(statuses.flatMap(({ groups }) => groups[0]?.leader ?? []));
      const [leader, other] = options.system.electsLeaders === true ? named : cluster.nodes.slice(0, 1);
      if (leader === undefined || other !== undefined) return null;
      return (await this.write(leader, 5_000)).outcome === "ok" && { leader, id: this.sent };
    };
    return until("one leader acknowledges a write", tryOnce, { withinMs: 90_000, everyMs: 200 });
  }

  closeClients(): void {
    for (const client of this.#all) client.close();
    this.#all.clear();
    this.#idle.clear();
  }
}
