// A real node of the store. It opens the data directory, creates the core and the engine that drives it (`engine.ts`),
// and connects the engine to the world: the log on disk, the links to and from the peers, the client port, the admin
// port, and a timer that ticks. `deterministic.ts` does the same for a simulation.
import { createCore } from "../core/index.js";
import { nodeId } from "../core/interface.js";
import type { CoreConfiguration, NodeId } from "../core/interface.js";
import type { NodeName, NodeStatus } from "../../../cluster/index.js";
import { AdminServer } from "./admin-server.js";
import { ClientServer } from "./client-server.js";
import { openDataDirectory } from "./data-directory.js";
import { lockDirectory } from "./directory-lock.js";
import { Engine } from "./engine.js";
import { InboundLinks } from "./inbound-links.js";
import type { NodeOptions } from "./options.js";
import { OutboundLink } from "./outbound-link.js";
import { bindPort } from "./ports.js";
import { statusOf } from "./status.js";
import type { Storage } from "./storage.js";
import { tickMs, timing } from "./timing.js";

export interface NodeListener {
  log(event: string, detail?: Readonly<Record<string, unknown>>): void;
  /** Called when the node cannot go on. The process must end at once. */
  fatal(error: Error): void;
}

export class StoreNode {
  readonly #options: NodeOptions;
  readonly #listener: NodeListener;
  readonly #configuration: CoreConfiguration;
  readonly #storage: Storage;
  readonly #engine: Engine;
  readonly #clients: ClientServer;
  readonly #inbound: InboundLinks;
  readonly #outbound = new Map<NodeId, OutboundLink>();
  readonly #admin: AdminServer;
  #ticker: NodeJS.Timeout | null = null;

  private constructor(options: NodeOptions, listener: NodeListener) {
    this.#options = options;
    this.#listener = listener;

    // This text, such as "n1,n2,n3/3", must equal the one in the data directory and those that the peers send.
    const configuration = `${options.nodes.join(",")}/${options.replication}`;
    const owner = { cluster: options.cluster, configuration, node: options.node };
    const { identity, incarnation, opened } = openDataDirectory(options.data, owner);
    const { state } = opened;
    this.#storage = opened.storage;

    const nodes = options.nodes.map((_, index) => nodeId(index + 1));
    const self = nodeId(options.nodes.indexOf(options.node) + 1);
    const { cluster: clusterId, replication } = options;
    this.#configuration = {
      node: self,
      nodes,
      replication,
      clusterId,
      identity,
      incarnation,
      timing,
      ...options.settings,
    };

    listener.log("recovered", {
      incarnation,
      identity,
      snapshot_index: state.snapshot?.index ?? 0,
      entries: state.log.length,
      decided: state.decided,
      torn_tail_cut: opened.cut,
      snapshots_passed_over: opened.passedOver,
    });

    this.#engine = this.#makeEngine();
    this.#storage.listen({
      durable: (write) => this.#engine.persisted(write),
      failed: (error) => listener.fatal(error),
      snapshot: (stage, file, installed) => listener.log(`snapshot-${stage}`, { file, installed }),
    });

    this.#clients = new ClientServer({
      request: (connection, request) => this.#engine.request(connection, request),
    });
    this.#inbound = this.#makeInbound(configuration);
    for (const peer of nodes) if (peer !== self) this.#outbound.set(peer, this.#makeOutbound(peer, configuration));
    this.#admin = new AdminServer({
      status: () => this.status(),
      metrics: () => this.metrics(),
      core: this.#engine.core,
    });

    this.#engine.push({ type: "restored", state });
  }

  /**
   * Recovers, listens and dials. Rejects if a port is taken, or if the data directory is in use,
   * damaged or another node's. The process must then end, which frees the lock and the ports.
   */
  static async start(options: NodeOptions, listener: NodeListener): Promise<StoreNode> {
    await lockDirectory(options.data);
    const peer = await bindPort(options.listenPeer);
    const client = await bindPort(options.listenClient);
    const admin = await bindPort(options.listenAdmin);

    const node = new StoreNode(options, listener);
    await Promise.all([node.#inbound.listen(peer), node.#clients.listen(client), node.#admin.listen(admin)]);
    for (const link of node.#outbound.values()) link.start();
    node.#ticker = setInterval(() => node.#engine.push({ type: "tick" }), tickMs / options.speed);
    return node;
  }

  stop(): void {
    if (this.#ticker !== null) clearInterval(this.#ticker);
    this.#engine.stop();
    this.#clients.stop();
    this.#inbound.stop();
    for (const link of this.#outbound.values()) link.stop();
    this.#admin.stop();
    this.#storage.close();
  }

  status(): NodeStatus {
    const { node, identity, incarnation } = this.#configuration;
    const status = statusOf(this.#engine, node, incarnation, (id) => this.#nameOf(id) as NodeName);
    const extra = { identity, pid: process.pid, ...status.extra };
    return { ...status, extra };
  }

  /** The values for /metrics, by name. A name that ends in `_total` is a counter. */
  metrics(): Readonly<Record<string, number>> {
    const core = this.#engine.core.status();
    const links = [...this.#outbound.values()].map((link) => link.counters);
    const sum = (field: keyof (typeof links)[number]): number => links.reduce((total, each) => total + each[field], 0);
    const memory = process.memoryUsage();
    const processor = process.cpuUsage();
    // A metric's name in Prometheus may not hold punctuation, so any becomes an underscore.
    const counters = Object.fromEntries(
      Object.entries(core.counters).map(([name, value]) => [`${name.replace(/[^a-zA-Z0-9]/g, "_")}_total`, value]),
    );

    return {
      ready: core.ready ? 1 : 0,
      is_leader: core.leader === this.#configuration.node ? 1 : 0,
      incarnation: this.#configuration.incarnation,
      ballot_number: core.ballot.number,
      decided_index: core.decided,
      log_length: core.logLength,
      log_start: core.logStart,
      snapshot_index: core.snapshotIndex,
      epoch: core.epoch,
      members: core.members.length,
      sessions: core.sessions,
      keys: core.keys,
      suspected_peers: core.suspected.length,
      client_connections: this.#clients.connections,
      outbound_links_up: [...this.#outbound.values()].filter((link) => link.up).length,
      log_batches_total: this.#storage.log.counters.batches,
      log_fdatasyncs_total: this.#storage.log.counters.fdatasyncs,
      log_bytes_total: this.#storage.log.counters.bytes,
      log_segments: this.#storage.log.segments,
      snapshot_files: this.#storage.snapshotFiles,
      snapshot_files_written_total: this.#storage.counters.snapshots,
      snapshot_last_written_bytes: this.#storage.counters.snapshotBytes,
      peer_connections_total: sum("connections"),
      peer_frames_total: sum("frames"),
      peer_messages_total: sum("messages"),
      peer_bytes_total: sum("bytes"),
      peer_messages_dropped_total: sum("dropped"),
      peer_queue_overflows_total: sum("overflows"),
      processor_microseconds_total: processor.user + processor.system,
      memory_resident_bytes: memory.rss,
      memory_heap_used_bytes: memory.heapUsed,
      ...counters,
    };
  }

  #makeEngine(): Engine {
    return new Engine(createCore(this.#configuration), {
      send: (peer, messages) => this.#outbound.get(peer)?.send(messages),
      answer: (answers) => this.#clients.answer(answers),
      logBusy: () => this.#storage.busy,
      commit: (write, operations) => this.#storage.commit(write, operations),
      wallMs: this.#configuration.reads.mode === "lease" ? Date.now : undefined,
      atEndOfTurn: (work) => {
        setImmediate(() => {
          try {
            work();
          } catch (error) {
            this.#listener.fatal(error instanceof Error ? error : new Error(String(error)));
          }
        });
      },
    });
  }

  /** Creates the server for the peers' connections. `configuration` is the text that a peer's Hello must match. */
  #makeInbound(configuration: string): InboundLinks {
    const { node: self, nodes, clusterId: cluster, incarnation } = this.#configuration;
    return new InboundLinks(
      { cluster, configuration, self, nodes, incarnation },
      {
        link: (peer, up, identity) =>
          this.#engine.push({ type: up ? "link-up" : "link-down", peer, direction: "in", identity }),
        messages: (peer, messages) => this.#engine.messages(peer, messages),
        log: (event, detail) => this.#listener.log(event, detail),
      },
    );
  }

  /** Creates the link on which this node sends to a peer. `configuration` is the text that goes into its Hello. */
  #makeOutbound(peer: NodeId, configuration: string): OutboundLink {
    const name = this.#nameOf(peer);
    const address = this.#options.peers.get(name);
    if (address === undefined) throw new Error(`there is no address for ${name}`);
    const { node, clusterId: cluster, identity, incarnation } = this.#configuration;
    return new OutboundLink(
      address,
      { cluster, configuration, node, identity, incarnation },
      {
        link: (up) => this.#engine.push({ type: up ? "link-up" : "link-down", peer, direction: "out" }),
        log: (event, detail) => this.#listener.log(event, { peer: name, ...detail }),
      },
    );
  }

  #nameOf(id: NodeId): string {
    return this.#options.nodes[id - 1] ?? `#${id}`;
  }
}
