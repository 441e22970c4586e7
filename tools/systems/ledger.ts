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
const secondLookMs = 1_000;
const readers = 4;
const queueKey = "k0";
const noHooks = { called: () => undefined, returned: () => undefined };

/** `unread`: acknowledged, and not looked for yet, or the system did not answer. */
export type Fate = "unread" | "found" | "lost";
type Ask = (request: ClientRequest) => Promise<ClientReply>;

export interface LedgerOptions {
  readonly system: Pick<System, "functions" | "connect">;
  readonly cluster: Pick<Cluster, "nodes" | "clientAddress">;
  /** How long reads may make no progress. */
  readonly patienceMs: number;
}

export class Ledger {
  readonly #fates = new Map<number, Fate>();
  readonly #isQueue: boolean;
  #lastId = 0;

  constructor(private readonly options: LedgerOptions) {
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

  /** Looks for each unread write through this node. */
  async check(node: NodeName): Promise<void> {
    if (this.#isQueue) return this.#withClient(node, (ask) => this.#drain(ask));
    const missing = await this.#read(node, this.idsOf("unread"));
    if (missing.length === 0) return;
    await elapse(secondLookMs);
    for (const id of await this.#read(node, missing)) this.#fates.set(id, "lost");
  }

  /** Makes found writes unread, because a later cut may have taken them. A queue has none left. */
  doubt(): void {
    if (!this.#isQueue) for (const id of this.idsOf("found")) this.#fates.set(id, "unread");
  }

  /** Returns the writes for which the node gave another value. */
  async #read(node: NodeName, ids: readonly number[]): Promise<readonly number[]> {
    const [open, missing]: [number[], number[]] = [[...ids], []];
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
        if (output === id) this.#fates.set(id, "found");
        else missing.push(id);
      }
    };
    await Promise.all(Array.from({ length: readers }, () => this.#withClient(node, read)));
    return missing;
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
    const connect = async () =>
      (client ??= await system.connect(cluster.clientAddress(node), new AbortController().signal));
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
