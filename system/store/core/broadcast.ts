// Best-effort broadcast: sends a message once to each other member of the group, with no acknowledgement and no retry.
// Unlike the textbook's version (Cachin, Guerraoui, Rodrigues, "Reliable and Secure Distributed Programming"), it sends
// nothing to the sender itself, which does its own part directly.
import type { NodeId } from "./interface.js";
import type { UnguardedMessage } from "./messages.js";
import type { Outbox } from "./outbox.js";

export class BestEffortBroadcast {
  constructor(
    private readonly outbox: Outbox,
    private readonly peers: readonly NodeId[],
  ) {}

  /** Sends the message without waiting for the disk. Its type therefore excludes messages that claim durable state. */
  broadcast(message: UnguardedMessage): void {
    for (const peer of this.peers) this.outbox.sendNow(peer, message);
  }
}
