// Keeps the connection of a client whose operation has timed out, for the next client of that server.
//
// During an election, most operations time out, and each would cost a new connection: a handshake, and a subscription of
// which the server tells all its peers. But each answer of NATS names its request, so a late one does no harm. A connection
// still has one client at a time, so a server works on the requests of different clients in parallel.
import type { NatsConnection } from "@nats-io/transport-node";
import { textOf, type Address } from "../../cluster/index.js";
import { unlessAborted } from "../../common/index.js";

/** A spare connection that nobody has taken ends after this time. */
const keepMs = 5_000;
/** A connection may itself be the cause of its time-out, so it is used again only if it answers a ping within this time. */
const pongWithinMs = 300;

interface Spare {
  readonly server: string;
  readonly connection: NatsConnection;
  readonly expiry: NodeJS.Timeout;
}

const spares = new Set<Spare>();

export const hangUp = (connection: NatsConnection): void => void connection.close().catch(() => undefined);

export function keepSpare(address: Address, connection: NatsConnection): void {
  const expire = (): void => {
    spares.delete(spare);
    hangUp(connection);
  };
  const spare = { server: textOf(address), connection, expiry: setTimeout(expire, keepMs).unref() };
  spares.add(spare);
}

/** Resolves with a connection to this server that works, or with null if there is none. */
export async function takeSpare(address: Address): Promise<NatsConnection | null> {
  const server = textOf(address);
  const spare = spares.values().find((kept) => kept.server === server && !kept.connection.isClosed());
  if (spare === undefined) return null;

  spares.delete(spare);
  clearTimeout(spare.expiry);
  try {
    await unlessAborted(AbortSignal.timeout(pongWithinMs), spare.connection.flush());
    return spare.connection;
  } catch {
    hangUp(spare.connection);
    return null;
  }
}
