// Holds this node's latest snapshot, offers it to peers, and hands out its pieces. The receiver drives a transfer
// (`snapshot-receiver.ts`), so the sender keeps no state for each receiver, and any node can be a sender.
import type { Counters } from "./counters.js";
import type { NodeId, Snapshot } from "./interface.js";
import type { SnapshotRequest } from "./messages.js";
import type { Outbox } from "./outbox.js";

/** A transfer counts as under way for this many resend periods after its last request. */
const BUSY_PERIODS = 5;

export class SnapshotSender {
  #busyPeriods = 0;

  constructor(
    public snapshot: Snapshot,
    private readonly outbox: Outbox,
    private readonly counters: Counters,
  ) {}

  /**
   * Whether a peer is fetching the snapshot. The next snapshot is then put off, because the peer would have to start
   * over.
   */
  get isBusy(): boolean {
    return this.#busyPeriods > 0;
  }

  offer(to: NodeId, needed: boolean): void {
    const { index, configuration } = this.snapshot;
    this.outbox.sendNow(to, { type: "SnapshotOffer", epoch: configuration.epoch, index, needed });
  }

  /** Sends a piece. The piece need not wait for this disk, because it holds only what a majority has decided. */
  onRequest(from: NodeId, request: SnapshotRequest): void {
    const { pieces, ...header } = this.snapshot;
    const position = request.index === header.index ? request.position : 0;
    const piece = pieces[position];
    if (piece === undefined) return;

    this.#busyPeriods = BUSY_PERIODS;
    this.counters.count("snapshot_parts_sent");
    this.outbox.sendNow(from, { type: "SnapshotPart", header, position, count: pieces.length, piece });
  }

  onResendTimer(): void {
    if (this.#busyPeriods > 0) this.#busyPeriods -= 1;
  }
}
