// A follower's part in reads without a log entry (`read-leader.ts`). The leader asks with Confirm whether the follower
// has promised its ballot and no greater one, and the follower answers with Confirmed.
//
// With leases (`lease.ts`), each confirmation also binds the follower for a while. A Prepare of another leader that
// arrives in that time is put aside, and is handled when the lease has run out.
import { compareBallots } from "./ballot.js";
import type { NodeId } from "./interface.js";
import type { Lease } from "./lease.js";
import type { Confirm, Prepare } from "./messages.js";
import type { SequencePaxos } from "./sequence-paxos.js";

export class ReadFollower {
  /** The last Prepare that was put aside because of a lease. */
  #deferred: { readonly from: NodeId; readonly prepare: Prepare } | null = null;

  constructor(
    private readonly paxos: SequencePaxos,
    private readonly lease: Lease,
  ) {}

  /**
   * Confirms the leader's ballot if it is the one that this node has promised, and refuses a lower one.
   * Confirmed only says that this node has promised no greater ballot. That is also true of the disk, which never holds
   * a greater promise than the memory. So the message need not wait for a write.
   */
  onConfirm(from: NodeId, { ballot, round }: Confirm): void {
    const { promised, outbox } = this.paxos.state;
    const order = compareBallots(ballot, promised);
    if (order < 0) outbox.sendAfterPersist(from, { type: "NotAccepted", ballot: promised });

    // While another leader's Prepare waits, do not renew the lease, or that leader would wait for ever.
    if (order !== 0 || this.#deferred !== null) return;

    this.lease.grant();
    outbox.sendNow(from, { type: "Confirmed", ballot, round });
  }

  /** Passes a Prepare on to Sequence Paxos, unless it has a greater ballot and must wait for the lease to run out. */
  onPrepare(from: NodeId, prepare: Prepare): void {
    const mustWait = this.lease.isBinding && compareBallots(prepare.ballot, this.paxos.state.promised) > 0;
    if (mustWait) this.#deferred = { from, prepare };
    else this.paxos.onMessage(from, prepare);
  }

  onTick(): void {
    if (this.#deferred === null || this.lease.isBinding) return;
    const { from, prepare } = this.#deferred;
    this.#deferred = null;
    this.paxos.onMessage(from, prepare);
  }
}
