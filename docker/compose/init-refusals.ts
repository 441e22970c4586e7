// Learns for `minos init` which providers an application calls, from the connections that the seal refuses.
//
// A vendor's SDK has its address built in, so no variable shows it, and it dials only when it has work. So a client that
// can submit gives the application an id. What is dialled after that is a provider. What is dialled before may as well
// be a check for updates, whose calls belong to no id, so that is only proposed.
import type { Clients, ClusterEvent, NodeName } from "../../cluster/index.js";
import { effectIds } from "../../history/index.js";
import { refusedConnection } from "./seal/refused-connection.js";

const submitTimeoutMs = 5_000;

export class RefusedProviders {
  /** Both hold entries for `x-minos.outside`. */
  readonly #atBoot = new Set<string>();
  readonly #forWork = new Set<string>();
  #hasSubmitted = false;

  /** `ledHosts` are those whose calls reach Minos in another way. */
  constructor(private readonly ledHosts: readonly string[]) {}

  see(event: ClusterEvent): void {
    if (event.type !== "declared") return;

    for (const { detail } of refusedConnection.in([{ ...event.record, time: 0 }])) {
      if (detail.outside === undefined || this.ledHosts.includes(detail.host)) continue;
      (this.#hasSubmitted ? this.#forWork : this.#atBoot).add(detail.outside);
    }
  }

  /** Nobody knows yet which service takes requests, so each gets an id. Returns those that have accepted theirs. */
  async submitTo(services: readonly NodeName[], clients: Pick<Clients, "connect">): Promise<readonly NodeName[]> {
    this.#hasSubmitted = true;
    const submit = async (service: NodeName, index: number): Promise<boolean> => {
      const client = await clients.connect(service);
      const invocation = { function: "submit", key: "k0", input: effectIds.min + index, timeoutMs: submitTimeoutMs };
      const { outcome } = await client
        .invoke(invocation, { called: () => undefined, returned: () => undefined })
        .finally(() => client.close());
      return outcome === "ok";
    };
    const accepted = await Promise.all(services.map((service, index) => submit(service, index).catch(() => false)));
    return services.filter((_, index) => accepted[index]);
  }

  /** The hosts that the application has dialled because of an id. */
  get providers(): readonly string[] {
    return [...this.#forWork].toSorted();
  }

  /** The lines for the user. `written` are the entries that `init` has added to `x-minos.outside` itself. */
  describe(written: readonly string[]): readonly string[] {
    const left = [...this.#forWork.union(this.#atBoot).difference(new Set(written))].toSorted();
    const ofWritten = written.map((entry) => `outside  Minos will play ${entry}, which your services have dialled`);
    if (left.length === 0) return ofWritten;

    return [
      ...ofWritten,
      "provider Minos has refused these hosts. Add those that get your effects to x-minos, and it plays them:",
      `           outside: [${left.map((entry) => JSON.stringify(entry)).join(", ")}]`,
    ];
  }
}
