// Writes numbers to a cluster, and later looks for each one that was acknowledged.
// Each number has a key or a message of its own, so no later write can hide a loss.
import { setTimeout as elapse } from "node:timers/promises";
import {
  invokeClient,
  type Client,
  type ClientReply,
  type ClientRequest,
  type Cluster,
  type NodeName,
  type System,
} from "../../cluster/index.js";

const timeoutMs = 3_000;
const writeEveryMs = 20;
const retryMs = 200;
/** A replica gets this long to apply a write before it counts as lost. */
const secondReadMs = 1_000;
const readers = 4;
const queueKey = "k0";
const noHooks = { called: () => undefined, returned: () => undefined };

/** `unread`: acknowledged, and not looked for yet, or the system did not answer. */
export type Fate = "unread" | "found" | "lost";
type Ask = (request: ClientRequest) => Promise<ClientReply>;

export interface WriteTrackerOptions {
  readonly system: Pick<System, "functions" | "connect">;
  readonly cluster: Pick<Cluster, "nodes" | "clientAddress">;
  /** How long reads may make no progress. */
  readonly patienceMs: number;
}

export class WriteTracker {
  readonly #fates = new Map<number, Fate>();
  readonly #isQueue: boolean;
  #lastId = 0;

  constructor(private readonly options: WriteTrackerOptions) {
    this.#isQueue = options.system.functions.includes("enqueue");
  }

  get acknowledged(): number {
    return this.#fates.size;
  }

  idsOf(wanted: Fate): number[] {
    return [...this.#fates].flatMap(([id, fate]) => (fate === wanted ? [id] : []));
  }

  /** Writes through every node until `act` has ended. */
  async whileWriting<T>(act: () => Promise<T>): Promise<T> {
    const over = new AbortController();
    const writers = this.options.cluster.nodes.map((node) =>
      this.#withClient(node, async (ask) => {
        while (!over.signal.aborted) {
          const id = ++this.#lastId;
          const where = this.#isQueue ? { function: "enqueue", key: queueKey } : { function: "put", key: `k${id}` };
          const { outcome } = await ask({ ...where, input: id });
          if (outcome === "ok") this.#fates.set(id, "unread");
          await elapse(outcome === "ok" ? writeEveryMs : retryMs);
        }
      }),
    );
    try {
      return await act();
    } finally {
      over.abort();
      await Promise.all(writers);
    }
  }

  /** Looks for each unread write through these nodes. It is found if all have it, and lost if one lacks it. */
  async check(nodes: readonly [NodeName, ...NodeName[]]): Promise<void> {
    if (this.#isQueue) return this.#withClient(nodes[0], (ask) => this.#drain(ask));
    const ids = this.idsOf("unread");
    const answers = await Promise.all(nodes.map((node) => this.#readTwice(node, ids)));
    for (const id of ids) {
      if (answers.some((has) => has.get(id) === false)) this.#fates.set(id, "lost");
      else if (answers.every((has) => has.get(id) === true)) this.#fates.set(id, "found");
    }
  }

  /** Makes found writes unread, because a later cut may have taken them. A queue has none left. */
  markUncertain(): void {
    if (!this.#isQueue) for (const id of this.idsOf("found")) this.#fates.set(id, "unread");
  }

  /** Like `#read`, but only the second read of a missing write counts. */
  async #readTwice(node: NodeName, ids: readonly number[]): Promise<ReadonlyMap<number, boolean>> {
    const first = [...(await this.#read(node, ids))];
    const missing = first.flatMap(([id, has]) => (has ? [] : [id]));
    if (missing.length > 0) await elapse(secondReadMs);
    return new Map([...first.filter(([, has]) => has), ...(await this.#read(node, missing))]);
  }

  /** Whether the node has each write. Those without an answer are absent. */
  async #read(node: NodeName, ids: readonly number[]): Promise<ReadonlyMap<number, boolean>> {
    const open = [...ids];
    const has = new Map<number, boolean>();
    let answeredMs = performance.now();
    const read = async (ask: Ask): Promise<void> => {
      for (let id = open.pop(); id !== undefined && this.#isPatient(answeredMs); id = open.pop()) {
        const { outcome, output } = await ask({ function: "get", key: `k${id}`, input: null });
        if (outcome !== "ok") {
          open.unshift(id);
          await elapse(retryMs);
          continue;
        }
        answeredMs = performance.now();
        has.set(id, output === id);
      }
    };
    await Promise.all(Array.from({ length: readers }, () => this.#withClient(node, read)));
    return has;
  }

  async #drain(ask: Ask): Promise<void> {
    const open = new Set(this.idsOf("unread"));
    const call = async (name: string) => {
      const { outcome, output } = await ask({ function: name, key: queueKey, input: null });
      return outcome === "ok" ? output : null;
    };
    for (let foundMs = performance.now(); open.size > 0 && this.#isPatient(foundMs);) {
      const id = await call("dequeue");
      if (typeof id === "number") {
        if (!open.delete(id)) continue;
        this.#fates.set(id, "found");
        foundMs = performance.now();
      } else if ((await call("is-empty")) === true) {
        // An empty dequeue proves less: a dead consumer may still hold a message.
        for (const lost of open) this.#fates.set(lost, "lost");
        return;
      } else await elapse(retryMs);
    }
  }

  #isPatient(sinceMs: number): boolean {
    return performance.now() - sinceMs < this.options.patienceMs;
  }

  async #withClient(node: NodeName, use: (ask: Ask) => Promise<void>): Promise<void> {
    const { system, cluster } = this.options;
    let client: Client | null = null;
    const connect = async () => {
      client ??= await system.connect(cluster.clientAddress(node), new AbortController().signal);
      return client;
    };
    const close = (): void => {
      client?.close();
      client = null;
    };
    await use(async (request) => {
      const reply = await invokeClient(connect, { ...request, timeoutMs }, noHooks);
      if (reply.outcome === "info") close();
      return reply;
    }).finally(close);
  }
}
