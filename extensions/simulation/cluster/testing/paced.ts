// A simulated cluster whose virtual time follows the clock of the machine, for the tests that all
// clusters share.
import type {
  Address,
  BootReport,
  Client,
  ClientHooks,
  ClientInvocation,
  ClientReply,
  ClusterEvent,
  ClusterOptions,
  System,
  TeardownReport,
} from "../../../../cluster/index.js";
import { ClusterError, nodeName } from "../../../../cluster/index.js";
import { SimulatedCluster } from "../cluster.js";
import type { PinnedSettings } from "../settings.js";
import { World } from "../world.js";

const paceMs = 2;

export interface PacedClusterOptions extends ClusterOptions {
  readonly seed?: number;
  readonly pinned?: PinnedSettings;
}

/** A cluster whose world is made at `boot`, once the system's nodes have been loaded. */
export function createPacedCluster(options: PacedClusterOptions): PacedCluster {
  return new PacedCluster(options);
}

export class PacedCluster extends SimulatedCluster {
  readonly #listeners: ((event: ClusterEvent) => void)[] = [];
  #timer: NodeJS.Timeout | null = null;

  constructor(private readonly options: PacedClusterOptions) {
    super(options.system, options.nodes);
    this.host = `simulation-${options.runId}`;
  }

  override async boot(signal: AbortSignal): Promise<BootReport> {
    const { nodes, replication, seed = 1, pinned = {} } = this.options;
    const system = await this.system.deterministic?.();
    if (system === undefined) throw new ClusterError(`${this.system.name} cannot be simulated`);
    const world = new World({ seed, nodes: nodes.length, replication, system, pinned });
    this.createdWorld = world;
    for (const listener of this.#listeners) world.onEvent(listener);
    const report = await super.boot(signal);
    const originNs = world.queue.nowNs;
    const origin = performance.now();
    this.#timer = setInterval(() => world.runUntil(originNs + (performance.now() - origin) * 1e6), paceMs);
    return report;
  }

  /** A client of the node behind an address that `clientAddress` gave. */
  connect(address: Address): Client {
    if (this.createdWorld === null) throw new ClusterError("the cluster has not been booted");
    const client = this.createdWorld.createClient(nodeName(`n${address.port}`));
    return {
      invoke: ({ timeoutMs, ...request }: ClientInvocation, hooks: ClientHooks): Promise<ClientReply> =>
        new Promise((resolve) => {
          client.invoke(request, timeoutMs, { ...hooks, done: resolve });
        }),
      close: () => client.close(),
    };
  }

  override onEvent(listener: (event: ClusterEvent) => void): void {
    this.#listeners.push(listener);
    this.createdWorld?.onEvent(listener);
  }

  override async teardown(): Promise<TeardownReport> {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    for (const node of this.createdWorld?.nodes ?? []) if (node.alive) this.createdWorld?.stop(node.name, "SIGKILL");
    return super.teardown();
  }
}

/** The system with clients and admin ports that live in the paced cluster `of()` gives. */
export function pacedSystem(system: System, of: (address: Address) => PacedCluster): System {
  return {
    ...system,
    connect: async (address) => of(address).connect(address),
    status: async (address) => of(address).status(nodeName(`n${address.port - 1000}`)),
  };
}
