// Hands out gRPC channels to clients. A lease here is a client's hold on a channel, and has nothing to do with the
// leases of etcd.
//
// While a member of etcd has few clients, each gets a channel of its own. With many, they share one channel, on which
// their requests leave together, because a system call for each request would cost more than the request itself.
import { unlessAborted } from "../../../common/index.js";
import { textOf, type Address } from "../../../cluster/index.js";
import { Channel } from "./channel.js";

export interface Lease {
  readonly channel: Channel;
  /**
   * False if the channel has ended, or if the client should move to a shared channel. It must then take a new lease.
   */
  isOpen(): boolean;
  /** Gives the lease up. The channel closes with its last lease. A call that is still open may yet take effect. */
  close(): void;
}

/** The clients of one member of etcd. */
interface Member {
  /** How many clients hold a lease or wait for one. */
  clients: number;
  /** The channel that further clients join. */
  shared: LeasedChannel | null;
}

interface LeasedChannel {
  readonly opening: Promise<Channel>;
  readonly abortOpening: AbortController;
  /** How many leases the channel has. */
  clients: number;
}

/** If a member has more clients than this, they share a channel. */
const maxUnsharedChannels = 12;
/** The members that have clients, by address. */
const members = new Map<string, Member>();

/** Gets a channel to the member at this address, new or shared. Rejects as `Channel.open` does. */
export async function leaseChannel(address: Address, signal: AbortSignal): Promise<Lease> {
  const name = textOf(address);
  const member = members.get(name) ?? { clients: 0, shared: null };
  members.set(name, member);
  member.clients += 1;

  const isShared = member.shared !== null || member.clients > maxUnsharedChannels;
  const leased = member.shared ?? open(address, isShared);
  if (isShared) member.shared = leased;
  leased.clients += 1;

  let isClosed = false;
  const close = (): void => {
    if (isClosed) return;
    isClosed = true;
    // This client may be leaving because the channel is stuck, so later clients get a new one.
    if (member.shared === leased) member.shared = null;
    member.clients -= 1;
    if (member.clients === 0) members.delete(name);

    leased.clients -= 1;
    if (leased.clients > 0) return;
    leased.abortOpening.abort();
    leased.opening.then(({ socket }) => socket.destroy()).catch(() => undefined);
  };

  try {
    const channel = await unlessAborted(signal, leased.opening);
    return { channel, isOpen: () => channel.isOpen && (isShared || member.shared === null), close };
  } catch (error) {
    close();
    throw error;
  }
}

function open(address: Address, isShared: boolean): LeasedChannel {
  const abortOpening = new AbortController();
  const opening = Channel.open(address, abortOpening.signal).then((channel) => {
    channel.gathersCalls = isShared;
    return channel;
  });
  return { opening, abortOpening, clients: 0 };
}
