// The writers of all objects share their connections to a server. Each answer names its request, so a time-out of one
// writer need not end the connection, and faults cause many time-outs.
import type { NatsConnection } from "@nats-io/transport-node";
import { textOf, type Address } from "../../../cluster/index.js";
import { dial, hangUp } from "../client.js";

export interface SharedConnection {
  readonly connection: NatsConnection;
  /** Ends the connection, unless somebody else still uses it. */
  release(): void;
}

/** The open connections, by user and address. */
const shared = new Map<string, { readonly opening: Promise<NatsConnection>; holders: number }>();

export async function shareConnection(address: Address, user: string): Promise<SharedConnection> {
  const name = `${user}@${textOf(address)}`;
  const existing = shared.get(name);
  const entry = existing ?? { opening: dial(address, user), holders: 0 };
  const forget = (): void => {
    if (shared.get(name) === entry) shared.delete(name);
  };

  if (existing === undefined) {
    shared.set(name, entry);
    entry.opening.then((opened) => opened.closed()).then(forget, forget);
  }
  entry.holders += 1;

  const connection = await entry.opening;
  return {
    connection,
    release() {
      entry.holders -= 1;
      if (entry.holders > 0) return;

      forget();
      hangUp(connection);
    },
  };
}
