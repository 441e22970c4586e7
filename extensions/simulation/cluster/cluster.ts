// The `Cluster` interface on top of a simulated world (`world.ts`), so that the nemesis can kill, pause and partition
// simulated nodes with the same calls as real ones. A fault takes effect at once, without any virtual time passing, and
// an observation reads the world's actual state.
import {
  ClusterError,
  assertCapable,
  linkName,
  neededForShape,
  unsupportedBySystem,
  EndedAtBoot,
  SystemFailed,
  SystemMembers,
} from "../../../cluster/index.js";
import type {
  Address,
  BootReport,
  CapabilityName,
  ClientReply,
  Clocks,
  Cluster,
  ClusterEvent,
  Disks,
  Links,
  MemberCalls,
  Members,
  NodeName,
  NodeStatus,
  Processes,
  ProcessObservation,
  UnsupportedReasons,
  System,
  TeardownReport,
} from "../../../cluster/index.js";
import { describeSettings } from "./settings.js";
import type { World } from "./world.js";
import type { ClusterWithExecutor, Executor, ExecutorRun } from "../../../nemesis/index.js";
import { OverlappingExecutor } from "../executor/overlapping.js";
import { WorldHost } from "../executor/world-host.js";

const simulatedCapabilities: readonly CapabilityName[] = [
  "kill",
  "terminate",
  "pause",
  "cut-reset",
  "cut-drop",
  "cut-stall",
  "shape-latency",
  "shape-bandwidth",
  "count-lost-bytes",
  "wipe-disk",
  "damage-file",
  "latent-error",
  "simulated-disk",
  "clock",
  "change-members",
  "spare-nodes",
  "lone-member",
  "replace-member",
];

/** Some faults that a simulation cannot inject, each with the reason and the advice that the user is shown. */
const unsupportedFaults: UnsupportedReasons = {
  "pause-program": "a simulated node is one program; use pause",
  "hold-threads": "a simulated node has no threads; use --on local",
  "shape-slicing": "a simulated connection carries whole messages, never pieces of them",
  "shape-limit-data": "a simulated connection counts no bytes; use partition, which can end it",
  "shape-reset": "a simulated connection ends in one way only; use partition, which can end it",
  "shape-slow-close": "a simulated connection ends on both sides at once, so its close cannot be delayed",
  "late-messages": "a simulated connection ends on both sides at once, so no other can overtake it; use --on local",
  "break-connections": "a simulated client has no socket to relay; use client-death",
  "large-values": "a simulated message takes the same time at any size; use --on local",
  "packet-loss": "a simulated connection has no packets; use latency or partition",
  "memory-limit": "a simulated node has no memory of its own to run out of; use kill",
  "cpu-quota": "a simulated node takes no CPU time; use pause",
  "clock-rate": "all simulated nodes tick at one rate; use --on local",
  upgrade: "all simulated nodes run one version; use --on local",
  "disk-slow": "a simulated disk has no rate; use slow-call",
  "power-cut": "a simulated `kill` already loses what was not synced",
  "crash-points": "a simulated node makes no system calls; hunts crash it around its writes by themselves",
};

/** All nodes must be ready within this much virtual time after they were started. */
const bootLimitNs = 60e9;
/** The thread number under which a trace shows the requests for membership changes. No thread of the load has it. */
const nemesisThread = -1;

export class SimulatedCluster implements ClusterWithExecutor {
  readonly capabilities = simulatedCapabilities;
  /** The made-up host name in all addresses. */
  host = "simulation";
  /** A subclass creates the world, in its constructor or when it boots. Until then, this is null. */
  protected createdWorld: World | null = null;

  constructor(
    protected readonly system: System,
    readonly nodes: readonly NodeName[],
  ) {}

  /** The simulated world. Throws ClusterError if it has not been created yet. */
  get world(): World {
    if (this.createdWorld === null) throw new ClusterError("the cluster has not been booted");
    return this.createdWorld;
  }

  overlappingExecutor(run: ExecutorRun): Executor {
    return new OverlappingExecutor(new WorldHost(this.world, this.system, run), run);
  }

  async boot(signal: AbortSignal): Promise<BootReport> {
    signal.throwIfAborted();
    const world = this.world;
    const { nodes, replication, systemSettings } = world.options;
    const problem = this.system.refuses(nodes, replication, systemSettings);
    if (problem !== null) throw new ClusterError(problem);

    const beganNs = world.queue.nowNs;
    for (const name of this.nodes) world.start(name);

    const firstUnready = (): NodeName | undefined =>
      world.nodes.find(({ node }) => node?.status().ready !== true)?.name;
    while (firstUnready() !== undefined) {
      const dead = world.nodes.find((node) => !node.alive);
      if (dead !== undefined) throw new EndedAtBoot(`${dead.name} ended while it booted`, null, world.log(dead.name));
      if (world.queue.nowNs - beganNs > bootLimitNs)
        throw new SystemFailed(`${firstUnready()} was not ready after ${bootLimitNs / 1e9} simulated seconds`);

      // Run the events of the next millisecond, and then one more event. Time advances only by running an event, so
      // without that extra one the loop would never get past a millisecond in which nothing happens.
      world.runUntil(world.queue.nowNs + 1e6);
      if (!world.queue.step())
        throw new SystemFailed(
          "the nodes will never be ready, because they have no timer set and no message on its way",
        );
    }

    const details = { simulation: `seed ${world.options.seed}`, settings: describeSettings(world.settings) };
    return { bootMs: (world.queue.nowNs - beganNs) / 1e6, details };
  }

  get exits(): Cluster["exits"] {
    return this.createdWorld?.exits;
  }

  onEvent(listener: (event: ClusterEvent) => void): void {
    this.world.onEvent(listener);
  }

  /** A made-up address, on which nothing listens. The port is the node's number, counted from 1. */
  clientAddress(node: NodeName): Address {
    return { host: this.host, port: this.nodes.indexOf(node) + 1 };
  }

  /** Like `clientAddress`, with a port that is 1,000 greater. */
  adminAddress(node: NodeName): Address {
    return { host: this.host, port: this.nodes.indexOf(node) + 1001 };
  }

  async status(name: NodeName): Promise<NodeStatus> {
    const { node, state } = this.world.nodeNamed(name);
    if (node === null || state !== "running") throw new Error(`${name} does not answer: ${state}`);
    return node.status();
  }

  whyUnsupported(name: CapabilityName): string | null {
    return unsupportedBySystem(this.system)[name] ?? unsupportedFaults[name] ?? null;
  }

  readonly processes: Processes = {
    start: async (node) => {
      const { state } = this.world.nodeNamed(node);
      if (state === "running" || state === "paused") throw new ClusterError(`${node} is already running`);
      this.world.start(node);
    },
    kill: async (node) => this.#worldIfNodeIs(node, ["running", "paused"], "killed").stop(node, "SIGKILL"),
    terminate: async (node) => this.#worldIfNodeIs(node, ["running"], "terminated").stop(node, "SIGTERM"),
    pause: async (node) => this.#worldIfNodeIs(node, ["running"], "paused").pause(node),
    resume: async (node) => this.#worldIfNodeIs(node, ["paused"], "resumed").resume(node),
    observe: async (node) => this.world.observeProcess(node),
  };

  readonly links: Links = {
    cut: async (links, mode) => {
      const cutAlready = links.filter((link) => this.world.link(link).cut !== null).map(linkName);
      if (cutAlready.length > 0) throw new ClusterError(`these links are already cut: ${cutAlready.join(", ")}`);
      for (const link of links) this.world.cut(link, mode);
    },
    shape: async (links, shape) => {
      assertCapable(this, this.system, ...neededForShape(shape));
      for (const link of links) this.world.shape(link, shape);
    },
    heal: async (links) => {
      for (const link of links) this.world.heal(link);
    },
    observe: async () => this.world.observeLinks(),
    // A probe of whether a link takes a new connection. Only a cut in the mode "reset" refuses one.
    attempt: async (link) => (this.world.link(link).cut === "reset" ? "refused" : "accepted"),
  };

  get clocks(): Clocks {
    return {
      tolerance: this.system.clockTolerance,
      set: async (node, trouble) => this.world.setClock(node, trouble),
      observe: async (node) => this.world.nodeNamed(node).machine.reading,
    };
  }

  readonly disks: Disks = {
    wipe: async (node, isReplaced = false) => this.#worldIfNodeIs(node, ["exited"], "wiped").wipeDisk(node, isReplaced),
    dataFiles: () => this.system.dataFiles,
    read: async (node, isWanted) =>
      this.world
        .nodeNamed(node)
        .disk.read()
        .filter(({ path }) => isWanted(path)),
    overwrite: async (node, file) => this.#worldIfNodeIs(node, ["exited"], "damaged").overwrite(node, file),
    keepCache: (node) => {
      this.world.nodeNamed(node).disk.keepsCache = true;
    },
    breakSector: async (node) => this.#worldIfNodeIs(node, ["exited"], "damaged").breakSector(node),
    setFault: (node, fault) => {
      const { world } = this;
      if (fault !== null) return world.troubleDisk(node, fault);

      // Null means that the fault ends.
      world.healDisk(node);
      // A node that went on after a disk error may hold data only in memory. Kill it, so that such a loss shows.
      if (world.nodeNamed(node).disk.hasFailedUnderNode) world.stop(node, "SIGKILL");
      // Restart the node, whether it was killed just now or died of the disk error.
      if (!world.nodeNamed(node).alive) world.start(node);
    },
    faultOf: (node) => this.world.nodeNamed(node).disk.troubled,
  };

  #members: Members | undefined;

  get members(): Members {
    this.#members ??= new SystemMembers(this.system, this, new Map(), this.#memberCalls);
    return this.#members;
  }

  /** How a membership change reaches the system: as an operation of a short-lived simulated client. */
  readonly #memberCalls: MemberCalls = {
    // `limited` is meant to put a time limit on the work. None is needed here, because a simulated client enforces its
    // own time-out, so the work gets a signal that never aborts.
    limited: (_, work) => work(new AbortController().signal),
    invoke: async (contactNode, { timeoutMs, ...request }) => {
      const world = this.world;
      const client = world.createClient(contactNode, nemesisThread);
      const reply = await new Promise<ClientReply>((resolve) => {
        // Resolve through `delay`, which makes the world stop and let promises run. Otherwise the caller would
        // continue only hundreds of events later (see `World.drive`).
        const done = (result: ClientReply): void => {
          void world.delay(0, new AbortController().signal).then(() => resolve(result));
        };
        client.invoke(request, timeoutMs, { called() {}, returned() {}, done });
      });

      client.close();
      return reply;
    },
  };

  /** Ends all faults, resumes the paused nodes, and restarts the dead ones that are not out of service for good. */
  async healEverything(): Promise<void> {
    for (const { from, to } of this.world.network.links)
      this.world.heal({ from: this.world.node(from).name, to: this.world.node(to).name });

    for (const { name, state, machine, lost } of this.world.nodes) {
      machine.setClock(null);
      this.world.healDisk(name);
      if (state === "paused") this.world.resume(name);
      else if (state === "exited" && lost === null) this.world.start(name);
    }
  }

  /**
   * Does nothing. The world is only memory, so there is nothing to clean up. Killing the nodes would only add crashes
   * to the trace that happened after the end of the history.
   */
  async teardown(): Promise<TeardownReport> {
    return { teardownMs: 0, leftBehind: [] };
  }

  /** Returns the world if the node is in one of `states`. Otherwise throws "n1 is paused and cannot be `action`". */
  #worldIfNodeIs(node: NodeName, states: readonly ProcessObservation["state"][], action: string): World {
    const { state } = this.world.nodeNamed(node);
    if (!states.includes(state)) throw new ClusterError(`${node} is ${state} and cannot be ${action}`);
    return this.world;
  }
}
