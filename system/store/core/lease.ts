// A leader's lease (Gray and Cheriton, SOSP 1989), which lets the leader answer reads without asking anybody. Leases
// are used only with the setting `reads=lease`. With each Confirmed (`read-follower.ts`), a follower grants the lease:
// it promises to help no other leader for a while.
//
//   leader     Confirm |---- trusts the lease: LEASE_MS ----|
//   follower       Confirmed |---- helps no other leader: LEASE_MS + 4 × clockBoundMs ----|
//
// Both sides measure with their time of day. So a lease is safe only while every clock stays within `clockBoundMs` of
// the true time. One object serves both roles, because a node may be a leader at one time and a follower at another.
import type { CoreConfiguration } from "./interface.js";

/** How long a leader trusts a confirmation, counted from the moment when it asked for it. */
const LEASE_MS = 300;

/**
 * How long a follower is bound by its grant. During a lease, the leader's clock may jump back from one end of the bound
 * to the other, and a follower's clock forward. Each jump is worth twice the bound.
 */
export const grantMsOf = (clockBoundMs: number): number => LEASE_MS + 4 * clockBoundMs;

export class Lease {
  readonly isUsed: boolean;
  readonly #grantMs: number;
  #nowMs = 0;
  /** As a leader: when the latest round of confirmations began. */
  #askedMs = -Infinity;
  /** As a leader: when the last round began that a majority has confirmed. */
  #heldSinceMs = -Infinity;
  /** As a follower: when this node last granted the lease. */
  #grantedMs = -Infinity;

  constructor({ mode, clockBoundMs }: CoreConfiguration["reads"]) {
    this.isUsed = mode === "lease";
    this.#grantMs = grantMsOf(clockBoundMs);
  }

  onClock(wallMs: number): void {
    this.#nowMs = wallMs;
    // A clock that went back by a day must not block elections for a day.
    this.#grantedMs = Math.min(this.#grantedMs, wallMs);
  }

  /** As a leader: whether the lease is valid, so that no other node can have become the leader. */
  get isHeld(): boolean {
    return this.isUsed && this.#nowMs < this.#heldSinceMs + LEASE_MS;
  }

  get needsRenewal(): boolean {
    return this.isUsed && this.#nowMs >= this.#heldSinceMs + LEASE_MS / 2;
  }

  /**
   * Notes that a round of confirmations begins. The lease will count from here, because no follower grants it earlier.
   */
  asked(): void {
    this.#askedMs = this.#nowMs;
  }

  /** Notes that a majority has confirmed the round. */
  confirmed(): void {
    this.#heldSinceMs = this.#askedMs;
  }

  giveUp(): void {
    this.#heldSinceMs = -Infinity;
  }

  /**
   * As a follower: whether this node's grant still runs. If so, it must promise no greater ballot, not even its own.
   */
  get isBinding(): boolean {
    return this.isUsed && this.#nowMs < this.#grantedMs + this.#grantMs;
  }

  grant(): void {
    this.#grantedMs = this.#nowMs;
  }

  /** Ends this node's grant early. That is safe when a configuration ends, because its leader has stopped serving. */
  release(): void {
    this.#grantedMs = -Infinity;
  }
}
