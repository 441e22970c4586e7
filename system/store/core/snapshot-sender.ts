// Holds this node's latest snapshot, offers it to peers, and hands out its pieces. The receiver drives a transfer
// (`snapshot-receiver.ts`), so the sender keeps no state for each receiver, and any node can be a sender.
import type { Counters } from "./counters.js";
import type { NodeId, Snapshot } from "./interface.js";
import type { SnapshotRequest } from "./messages.js";
import type { Outbox } from "./outbox.js";

/**
 * A transfer counts as under way for this many periods of the resend timer (`timing.resend`) after its last request.
 */
const BUSY_PERIODS = 5;

export class SnapshotSender {
  /** For how many more periods a transfer counts as under way. */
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

  /**
   * Tells a peer of the snapshot. With `needed`, the peer lacks commands that this node has trimmed. Without it, the
   * peer fetches the snapshot only if it has missed a change of the group's members.
   */
  offer(to: NodeId, needed: boolean): void {
    const { index, configuration } = this.snapshot;
    this.outbox.sendNow(to, { type: "SnapshotOffer", epoch: configuration.epoch, index, needed });
  }

  /**
   * Sends the requested piece, or the first piece if the request is for another snapshot than the one held now. The
   * piece need not wait for this node's disk, because it holds only what a majority has decided.
   */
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
