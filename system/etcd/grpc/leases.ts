// Gives each client a channel. A few clients of a member get one each. Many share one, because a
// system call for each request costs etcd and Minos more than the request itself.
import { unlessAborted } from "../../../common/index.js";
import { textOf, type Address } from "../../../cluster/index.js";
import { Channel } from "./channel.js";

export interface Lease {
  readonly channel: Channel;
  /** False if the client should take a new lease. */
  isOpen(): boolean;
  /** The channel ends with its last lease. An open call may still take effect. */
  close(): void;
}

interface Member {
  /** Clients that hold a lease or wait for one. */
  clients: number;
  /** The channel that further clients join. */
  shared: Held | null;
}

interface Held {
  readonly opening: Promise<Channel>;
  readonly giveUp: AbortController;
  clients: number;
}

const maxOwnChannels = 12;
const members = new Map<string, Member>();

/** Rejects as `Channel.open` does. */
export async function leaseChannel(address: Address, signal: AbortSignal): Promise<Lease> {
  const name = textOf(address);
  const member = members.get(name) ?? { clients: 0, shared: null };
  members.set(name, member);
  member.clients += 1;
  const isShared = member.shared !== null || member.clients > maxOwnChannels;
  const held = member.shared ?? open(address, isShared);
  if (isShared) member.shared = held;
  held.clients += 1;
  let isClosed = false;
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    // This client may have given up on the channel, so the next one tries another.
    if (member.shared === held) member.shared = null;
    if (--member.clients === 0) members.delete(name);
    if (--held.clients > 0) return;
    held.giveUp.abort();
    held.opening.then(({ socket }) => socket.destroy()).catch(() => undefined);
  };
  try {
    const channel = await unlessAborted(signal, held.opening);
    return { channel, isOpen: () => channel.isOpen && (isShared || member.shared === null), close };
  } catch (error) {
    close();
    throw error;
  }
}

function open(address: Address, isShared: boolean): Held {
  const giveUp = new AbortController();
  const opening = Channel.open(address, giveUp.signal).then((channel) => {
    channel.gathersCalls = isShared;
    return channel;
  });
  return { opening, giveUp, clients: 0 };
}
