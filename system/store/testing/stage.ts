// Several cores whose every step a test decides: which message arrives, which is lost, which disk
// is done. All that happens is written down as readable lines, which the golden transcripts compare
// exactly. Heartbeats are delivered but not written down.
import { nodeName } from "../../../cluster/index.js";
import type { WatchedNode } from "../../../extensions/simulation/cluster/index.js";
import {
  createCore,
  nodeId,
  type ClientRequest,
  type ClientResponse,
  type Core,
  type CoreConfiguration,
  type CoreEffects,
  type CoreEvent,
  type NodeId,
  type PeerMessage,
} from "../core/index.js";
import { inspectCore } from "../runtime/deterministic.js";
import { applyOperations, emptyLog, type LoggedState } from "../runtime/replay.js";
import { limits, reads, tableOf, timing } from "./lone-core.js";
import { describeMessage, describeOperation, describeRequest } from "./stage-text.js";

const SILENT = new Set<PeerMessage["type"]>(["HeartbeatReq", "HeartbeatResp", "HeartbeatRequest", "HeartbeatReply"]);

/** The shipped core, or one with a mutant. */
export type MakeCore = typeof createCore;

interface Actor {
  configuration: CoreConfiguration;
  core: Core | null;
  incarnation: number;
  state: LoggedState;
  writes: NonNullable<CoreEffects["persist"]>[];
  guarded: CoreEffects["sendAfterPersist"][number][];
}

/** Observes every turn, every message and every answer, as they happen. */
export interface StageWatcher {
  started(node: WatchedNode): void;
  turned(node: WatchedNode, core: Core): void;
  /** It is on its way now, and no crash of its sender takes it back. */
  posted(from: WatchedNode, message: PeerMessage): void;
  answered(id: number, connection: number, response: CoreEffects["replies"][number]["response"]): void;
  /** The core threw, which ends its process. */
  failed(id: number, error: Error): void;
}

export type StageSettings = Partial<Pick<CoreConfiguration, "spares" | "reads">> & {
  readonly limits?: Partial<CoreConfiguration["limits"]>;
};

export class Stage {
  /** The time of day of all nodes. */
  wallMs = 0;
  readonly lines: string[] = [];
  readonly answers: ClientResponse[] = [];
  readonly #actors = new Map<NodeId, Actor>();
  readonly #links = new Map<string, PeerMessage[]>();
  /**
   * Links that `settle` and elections leave alone: held ones keep what is posted, cut ones lose it.
   */
  readonly #closed = new Map<string, "held" | "cut">();
  readonly #makeCore: MakeCore;
  readonly #watcher: StageWatcher | null;

  constructor(
    count: number,
    makeCore: MakeCore = createCore,
    watcher: StageWatcher | null = null,
    settings: StageSettings = {},
  ) {
    this.#makeCore = makeCore;
    this.#watcher = watcher;
    const { spares = 0 } = settings;
    const replication = count - spares;
    const { identities } = tableOf(count, count);
    const table = { ...tableOf(replication, replication), identities };
    for (const node of identities.keys()) {
      const configuration: CoreConfiguration = {
        node,
        nodes: [...identities.keys()],
        replication,
        spares,
        reads: settings.reads ?? reads,
        clusterId: "test",
        identity: `disk-${node}`,
        incarnation: 1,
        timing,
        limits: { ...limits, ...settings.limits },
      };
      const state = { ...emptyLog(), table };
      this.#actors.set(node, { configuration, core: null, incarnation: 0, state, writes: [], guarded: [] });
    }
    for (const node of this.#actors.keys()) this.start(node);
    this.lines.length = 0;
  }

  note(text: string): void {
    this.lines.push("", `# ${text}`);
  }

  start(id: number): void {
    const actor = this.#actor(id);
    actor.incarnation += 1;
    actor.core = this.#makeCore({ ...actor.configuration, incarnation: actor.incarnation });
    this.lines.push(`n${id} starts`);
    this.#watcher?.started(this.#watched(id));
    this.#handle(id, { type: "restored", state: { ...actor.state, log: [...actor.state.log] } });
  }

  /** The process is gone, with what was not durable and what it had not been sent. */
  crash(id: number): void {
    const actor = this.#actor(id);
    actor.core = null;
    actor.writes = [];
    actor.guarded = [];
    for (const [name, queue] of this.#links) if (name.startsWith(`${id}>`) || name.endsWith(`>${id}`)) queue.length = 0;
    this.lines.push(`n${id} crashes`);
  }

  /** Gives a crashed node a new disk, which holds only the table. */
  wipe(id: number): void {
    const actor = this.#actor(id);
    actor.configuration = { ...actor.configuration, identity: `${actor.configuration.identity}, wiped` };
    actor.state = { ...emptyLog(), table: actor.state.table };
    this.lines.push(`n${id} loses its disk`);
  }

  tick(id: number, count = 1): void {
    this.lines.push(`n${id} ticks ${count}`);
    for (let tick = 0; tick < count; tick += 1) this.#handle(id, { type: "tick" });
  }

  request(id: number, request: ClientRequest, connection = 1): void {
    this.lines.push(`n${id} is asked ${describeRequest(request)}`);
    this.#handle(id, { type: "request", connection, request });
  }

  /** What is posted on the link stays there until it is delivered by name or the link is opened. */
  hold(from: number, to: number): void {
    this.#closed.set(`${from}>${to}`, "held");
  }

  /** What is under way on the link is lost, and all that is posted on it until it is opened. */
  cut(from: number, to: number): void {
    this.lose(from, to);
    this.#closed.set(`${from}>${to}`, "cut");
  }

  open(from: number, to: number): void {
    this.#closed.delete(`${from}>${to}`);
  }

  isCut(from: number, to: number): boolean {
    return this.#closed.get(`${from}>${to}`) === "cut";
  }

  isUp(id: number): boolean {
    return this.#actor(id).core !== null;
  }

  get ids(): readonly number[] {
    return [...this.#actors.keys()];
  }

  core(id: number): Core | null {
    return this.#actor(id).core;
  }

  linkUp(id: number, peer: number, direction: "in" | "out"): void {
    this.lines.push(`n${id} has a new connection ${direction === "in" ? "from" : "to"} n${peer}`);
    const { identity } = this.#actor(peer).configuration;
    this.#handle(id, { type: "link-up", peer: nodeId(peer), direction, identity });
  }

  /** Everything the node has written is durable. */
  persist(id: number): void {
    const actor = this.#actor(id);
    const last = actor.writes[actor.writes.length - 1];
    if (last === undefined) return;
    for (const write of actor.writes) applyOperations(actor.state, write.operations);
    actor.writes = [];
    this.lines.push(`n${id} has write ${last.write} on disk`);
    for (const { to, message } of actor.guarded) this.#post(id, to, message);
    actor.guarded = [];
    this.#handle(id, { type: "persisted", write: last.write });
  }

  /** What is under way on one link arrives, or the first `count` messages of it. */
  deliver(from: number, to: number, count = Number.POSITIVE_INFINITY): void {
    const queue = this.#queue(from, to);
    for (const message of queue.splice(0, Math.min(count, queue.length))) {
      if (!SILENT.has(message.type)) this.lines.push(`n${to} gets from n${from}: ${describeMessage(message)}`);
      this.#handle(to, { type: "message", from: nodeId(from), message });
    }
  }

  /** What is under way on one link is lost. */
  lose(from: number, to: number): void {
    for (const message of this.#queue(from, to).splice(0))
      if (!SILENT.has(message.type)) this.lines.push(`lost from n${from} to n${to}: ${describeMessage(message)}`);
  }

  /** Everything arrives and every disk is done, until nothing is left. */
  settle(): void {
    for (let round = 0; round < 100; round += 1) {
      const before = this.lines.length;
      let open = false;
      for (const id of this.#actors.keys()) {
        this.persist(id);
        for (const to of this.#actors.keys()) {
          if (this.#closed.has(`${id}>${to}`)) continue;
          open ||= this.#queue(id, to).length > 0;
          if (this.#actor(to).core !== null) this.deliver(id, to);
          else this.#queue(id, to).length = 0;
        }
      }
      if (!open && this.lines.length === before) return;
    }
    throw new Error("the stage does not come to rest");
  }

  /** Heartbeat periods in which time passes for this node only, until it takes over. */
  elect(id: number): void {
    this.settle();
    for (let tick = 0; tick <= timing.heartbeat * 4; tick += 1) {
      if (this.#actor(id).core?.status().role === "leader") return;
      this.#handle(id, { type: "tick" });
      if (this.#actor(id).core?.status().role === "leader") return;
      for (const other of this.#actors.keys()) {
        this.#carryHeartbeats(id, other);
        this.#carryHeartbeats(other, id);
      }
    }
    throw new Error(`n${id} did not take over`);
  }

  /**
   * Heartbeats under way between these nodes arrive, those in answer to them too; everything else
   * stays where it is.
   */
  carryHeartbeats(among: readonly number[]): void {
    for (let way = 0; way < 2; way += 1)
      for (const from of among) for (const to of among) if (from !== to) this.#carryHeartbeats(from, to);
  }

  status(id: number): ReturnType<Core["status"]> {
    const { core } = this.#actor(id);
    if (core === null) throw new Error(`n${id} is down`);
    return core.status();
  }

  text(): string {
    return `${this.lines.join("\n").trim()}\n`;
  }

  #carryHeartbeats(from: number, to: number): void {
    if (this.#closed.has(`${from}>${to}`)) return;
    const queue = this.#queue(from, to);
    const kept = queue.filter((message) => !SILENT.has(message.type));
    const carried = queue.filter((message) => SILENT.has(message.type));
    queue.splice(0, queue.length, ...kept);
    for (const message of carried) this.#handle(to, { type: "message", from: nodeId(from), message });
  }

  #handle(id: number, event: CoreEvent): void {
    const actor = this.#actor(id);
    if (actor.core === null) return;
    const effects = this.#turn(id, actor.core, event);
    if (effects === null) return;
    for (const { to, message } of effects.sendNow) {
      this.#write(id, to, message, "sends");
      this.#post(id, to, message);
    }
    if (effects.persist !== null) {
      actor.writes.push(effects.persist);
      const operations = effects.persist.operations.map(describeOperation).join(", ");
      this.lines.push(`  n${id} writes ${effects.persist.write}: ${operations}`);
    }
    for (const send of effects.sendAfterPersist) {
      const waits = actor.writes.some(({ write }) => write <= send.after);
      this.#write(id, send.to, send.message, waits ? `after write ${send.after} sends` : "sends");
      if (waits) actor.guarded.push(send);
      else this.#post(id, send.to, send.message);
    }
    for (const { connection, response } of effects.replies) {
      this.lines.push(`  n${id} answers its client ${JSON.stringify(response)}`);
      this.answers.push(response);
      this.#watcher?.answered(id, connection, response);
    }
  }

  #turn(id: number, core: Core, event: CoreEvent): CoreEffects | null {
    const events = [{ type: "clock", wallMs: this.wallMs } as const, event];
    if (this.#watcher === null) return core.handleBatch(events);
    try {
      const effects = core.handleBatch(events);
      this.#watcher.turned(this.#watched(id), core);
      return effects;
    } catch (error) {
      this.#watcher.failed(id, error as Error);
      this.crash(id);
      return null;
    }
  }

  #watched(id: number): WatchedNode {
    const { core, incarnation, state } = this.#actor(id);
    const node = core === null ? null : { inspect: () => inspectCore(core) };
    return { index: id - 1, name: nodeName(`n${id}`), incarnation, node, disk: { image: state } };
  }

  #write(id: number, to: number, message: PeerMessage, verb: string): void {
    if (!SILENT.has(message.type)) this.lines.push(`  n${id} ${verb} to n${to}: ${describeMessage(message)}`);
  }

  #post(from: number, to: number, message: PeerMessage): void {
    this.#watcher?.posted(this.#watched(from), message);
    if (!this.isCut(from, to)) this.#queue(from, to).push(message);
  }

  #queue(from: number, to: number): PeerMessage[] {
    const name = `${from}>${to}`;
    const queue = this.#links.get(name) ?? [];
    this.#links.set(name, queue);
    return queue;
  }

  #actor(id: number): Actor {
    const actor = this.#actors.get(nodeId(id));
    if (actor === undefined) throw new Error(`no node ${id} on this stage`);
    return actor;
  }
}
