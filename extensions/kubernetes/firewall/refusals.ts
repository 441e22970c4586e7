// Collects the connections that the firewalls have refused, and gives their addresses the names that the user knows.
import { consentFor, type RefusedConnection } from "../../../docker/compose/index.js";
import type { Agent } from "../agent/agents.js";
import type { Destination, Refusal } from "../agent/program/protocol.js";

/** A pod that scans a range of addresses must not fill the history. */
const maxRefusals = 200;

type Resolver = Pick<Agent, "ask">;

export class Refusals {
  readonly all: RefusedConnection[] = [];
  readonly #seen = new Set<string>();

  constructor(
    /** The names of the hosts outside the run that the manifests mention. */
    private readonly mentionedHosts: readonly string[],
    private readonly onNew: (refused: RefusedConnection) => void,
  ) {}

  /** Reports a refusal, unless the same one has been reported. `from` is the name of a node, or else of a pod. */
  async add(from: string, target: Destination, protocol: Refusal["protocol"], resolver: Resolver): Promise<void> {
    const { address, port } = target;
    const key = `${from} ${address} ${port} ${protocol}`;
    if (this.#seen.has(key) || this.#seen.size >= maxRefusals) return;
    this.#seen.add(key);

    const name = await this.#nameAt(address, resolver).catch(() => null);
    const host = name ?? address;
    const refused = { from, host, address, port, protocol, consent: consentFor({ host, port }) };
    this.all.push(refused);
    this.onNew(refused);
  }

  async #nameAt(address: string, resolver: Resolver): Promise<string | null> {
    const addresses = await Promise.all(this.mentionedHosts.map((host) => resolver.ask("addressesOf", host)));
    const mentioned = this.mentionedHosts.find((_, index) => addresses[index]?.includes(address));
    return mentioned ?? resolver.ask("nameAt", address);
  }
}
