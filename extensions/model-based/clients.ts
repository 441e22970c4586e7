// The clients of one writer: one for each node, which connects when it is first needed.
import { connectTo, invokeClient } from "../../cluster/index.js";
import type { Client, ClientReply, ClientRequest, NodeName } from "../../cluster/index.js";
import type { RunContext } from "../../run/index.js";
import type { ObjectModel } from "./model.js";

/** The operations of one writer never overlap, so their exact times decide nothing. */
const withoutTimes = { called: () => undefined, returned: () => undefined };

export class WriterClients {
  readonly #clients = new Map<NodeName, Promise<Client>>();

  constructor(
    private readonly model: ObjectModel,
    private readonly run: Pick<RunContext, "test" | "cluster">,
  ) {}

  readonly invoke = async (node: NodeName, request: ClientRequest): Promise<ClientReply> => {
    const client = this.#clients.get(node) ?? this.#connect(node);
    this.#clients.set(node, client);
    client.catch(() => this.#clients.delete(node));

    const invocation = {
      timeoutMs: this.run.test.plan.operation_timeout_ms,
      isBesideWorkload: true,
      ...request,
    } as const;
    const reply = await invokeClient(() => client, invocation, withoutTimes);
    // The answer may still come, and the client could take it for that of the next operation.
    if (reply.outcome === "info") this.#retire(node);
    return reply;
  };

  close(): void {
    for (const node of this.#clients.keys()) this.#retire(node);
  }

  async #connect(node: NodeName): Promise<Client> {
    const { test, cluster } = this.run;
    return this.model.connect?.(cluster.clientAddress(node)) ?? connectTo(cluster, test.system, node);
  }

  #retire(node: NodeName): void {
    const client = this.#clients.get(node);
    this.#clients.delete(node);
    client?.then((connected) => connected.close()).catch(() => undefined);
  }
}
