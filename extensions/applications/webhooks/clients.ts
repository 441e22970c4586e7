// The clients that send the webhooks. They are apart from those of the load, because a provider calls back while the
// load rests, and while all of its threads wait for their submits.
import type { Client } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import { redacted, type JsonValue } from "../../../history/index.js";
import { webhookFunction, type WebhookDelivery } from "./events.js";

/** Two copies of a webhook can come at once only if two processes are connected already. */
const minClientsOfNode = 2;
const maxErrorLength = 200;
const untimed = { called: () => undefined, returned: () => undefined };

export class WebhookClients {
  /** The free clients of each node, with the one first that has rested longest. */
  readonly #freeByNode = new Map<string, Client[]>();
  readonly #usesByNode = new Map<string, number>();

  constructor(
    private readonly connect: (node: string) => Promise<Client>,
    private readonly timeoutMs: number,
  ) {}

  /** Resolves to null if the request has never reached the client. */
  async send(node: string, key: JsonValue, input: JsonValue): Promise<Pick<WebhookDelivery, "error"> | null> {
    const free = this.#freeByNode.getOrInsert(node, []);
    const refusal = (error: string) => ({ error: redacted(error).slice(0, maxErrorLength) });

    try {
      const client = this.#take(node, free) ?? (await this.connect(node));
      const request = { function: webhookFunction, key, input, timeoutMs: this.timeoutMs };
      const { outcome, error, attempts } = await client.invoke({ ...request, isBesideWorkload: true }, untimed);
      if (outcome === "info") client.close();
      else free.push(client);

      if (attempts === 0) return null;
      return outcome === "ok" ? {} : refusal(error ?? "no answer");
    } catch (error) {
      return refusal(messageOf(error));
    }
  }

  close(): void {
    for (const free of this.#freeByNode.values()) for (const client of free.splice(0)) client.close();
  }

  #take(node: string, free: Client[]): Client | undefined {
    const useCount = (this.#usesByNode.get(node) ?? 0) + 1;
    this.#usesByNode.set(node, useCount);
    return useCount > minClientsOfNode ? free.shift() : undefined;
  }
}
