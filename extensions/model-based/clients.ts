// The clients of one writer: one for each node and sender, which connects when it is first needed.
import { connectTo, invokeClient } from "../../cluster/index.js";
import type { Client, ClientReply, ClientRequest, NodeName } from "../../cluster/index.js";
import type { RunContext } from "../../run/index.js";
import type { ObjectModel } from "./model.js";
import type { Sender } from "./tracked-object.js";

/** An object knows which of its operations overlap, so their exact times decide nothing. */
const withoutTimes = { called: () => undefined, returned: () => undefined };

export class WriterClients {
  readonly #clients = new Map<string, Promise<Client>>();

  constructor(
    private readonly model: ObjectModel,
    private readonly run: Pick<RunContext, "test" | "cluster">,
  ) {}

  readonly invoke = async (node: NodeName, request: ClientRequest, sender: Sender): Promise<ClientReply> => {
    const name = `${sender} of ${node}`;
    const client = this.#clients.getOrInsertComputed(name, () => this.#connect(node));
    client.catch(() => this.#clients.delete(name));

    const invocation = {
      timeoutMs: this.run.test.plan.operation_timeout_ms,
      isBesideWorkload: true,
      ...request,
    } as const;
    const reply = await invokeClient(() => client, invocation, withoutTimes);
    // The answer may still come, and the client could take it for that of the next operation.
    if (reply.outcome === "info") this.#retire(name);
    return reply;
  };

  close(): void {
    for (const name of this.#clients.keys()) this.#retire(name);
  }

  async #connect(node: NodeName): Promise<Client> {
    const { test, cluster } = this.run;
    return this.model.connect?.(cluster.clientAddress(node)) ?? connectTo(cluster, test.system, node);
  }

  #retire(name: string): void {
    const client = this.#clients.get(name);
    this.#clients.delete(name);
    client?.then((connected) => connected.close()).catch(() => undefined);
  }
}
