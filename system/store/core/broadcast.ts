// Best-effort broadcast to a group. Unlike in the course, it skips the sender. The sender does its
// part in the same turn, and so in the same atomic write.
import type { NodeId } from "./interface.js";
import type { UnguardedMessage } from "./messages.js";
import type { Outbox } from "./outbox.js";

export class BestEffortBroadcast {
  constructor(
    private readonly outbox: Outbox,
    private readonly peers: readonly NodeId[],
  ) {}

  broadcast(message: UnguardedMessage): void {
    for (const peer of this.peers) this.outbox.sendNow(peer, message);
  }
}
