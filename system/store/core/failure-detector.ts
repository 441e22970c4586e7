// An eventually perfect failure detector with an increasing timeout (Cachin, Guerraoui, Rodrigues, "Reliable and
// Secure Distributed Programming", 2.7). Once in each period it sends a heartbeat request to every peer, and suspects
// those that did not answer the previous one. It may suspect wrongly, but each false suspicion lengthens the period.
//
// The router (`router.ts`) uses the detector to refuse a client's request at once when the leader is suspected. The
// election does not use it, but has heartbeats of its own.
import type { BestEffortBroadcast } from "./broadcast.js";
import type { Counters } from "./counters.js";
import type { CoreConfiguration, NodeId } from "./interface.js";
import type { HeartbeatReply, HeartbeatRequest } from "./messages.js";
import type { Outbox } from "./outbox.js";

/**
 * The period grows to at most this many times its first value. Otherwise a peer that was paused again and again could
 * make the period so long that a real crash would go unnoticed for minutes.
 */
const PERIOD_GROWTH_MAX = 20;

export class FailureDetector {
  /** The ticks by which a false suspicion lengthens the period. */
  readonly #step: number;
  readonly #periodMax: number;
  /** The watched nodes: only the other members of this node's group, because watching all would cost n² messages. */
  readonly #peers: readonly NodeId[];
  /** The peers that have answered in the current period. */
  readonly #alive: Set<NodeId>;
  readonly #suspected = new Set<NodeId>();
  /** The current length of the period, in ticks of the node's timer. */
  #period: number;
  /** The ticks since the current period began. */
  #ticks = 0;
  /** The number of the latest heartbeat request, which a reply echoes. */
  #sequence = 0;

  constructor(
    timing: CoreConfiguration["timing"],
    peers: readonly NodeId[],
    private readonly outbox: Outbox,
    private readonly broadcast: BestEffortBroadcast,
    private readonly counters: Counters,
  ) {
    this.#peers = peers;
    this.#period = timing.detector;
    this.#periodMax = timing.detector * PERIOD_GROWTH_MAX;
    this.#step = timing.detectorStep;
    this.#alive = new Set(peers);
  }

  get suspected(): readonly NodeId[] {
    return [...this.#suspected];
  }

  get period(): number {
    return this.#period;
  }

  isSuspected(node: NodeId): boolean {
    return this.#suspected.has(node);
  }

  onHeartbeatRequest(from: NodeId, message: HeartbeatRequest): void {
    this.outbox.sendNow(from, { type: "HeartbeatReply", sequence: message.sequence });
  }

  onHeartbeatReply(from: NodeId, message: HeartbeatReply): void {
    // A reply to an older request counts only if its sender is suspected, because it shows that the suspicion is false.
    if (message.sequence === this.#sequence || this.#suspected.has(from)) this.#alive.add(from);
  }

  onTick(): void {
    this.#ticks += 1;
    if (this.#ticks < this.#period) return;
    this.#ticks = 0;

    const falselySuspected = this.#peers.some((peer) => this.#alive.has(peer) && this.#suspected.has(peer));
    if (falselySuspected) this.#period = Math.min(this.#period + this.#step, this.#periodMax);

    for (const peer of this.#peers) {
      if (this.#alive.has(peer)) this.#restore(peer);
      else this.#suspect(peer);
    }

    this.#alive.clear();
    this.#sequence += 1;
    this.broadcast.broadcast({ type: "HeartbeatRequest", sequence: this.#sequence });
  }

  #suspect(peer: NodeId): void {
    if (this.#suspected.has(peer)) return;
    this.#suspected.add(peer);
    this.counters.count("suspicions");
  }

  /** Ceases to suspect the peer. */
  #restore(peer: NodeId): void {
    if (this.#suspected.delete(peer)) this.counters.count("restores");
  }
}
