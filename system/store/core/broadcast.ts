// Best-effort broadcast: sends a message once to each other member of the group, with no acknowledgement and no retry.
// Unlike the textbook's version, it sends nothing to the sender itself. The sender does its own part directly, in the
// same turn and so in the same atomic write.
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
