// The client of the fault `lost-answers`: the system's own, behind a relay that drops answers.
//
// The relay exists only during the fault. A lasting proxy would slow every operation down. It would
// also accept connections for a dead node, and so turn certain failures into indeterminate outcomes.
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import type { Address, Client } from "../../cluster/index.js";

/** The first bytes may only acknowledge the request, and a server may cancel it when the connection ends. */
const cutAfterMs = 50;

/** What the relay knows of the open operation. An exchange is a request and the bytes that follow it back. */
interface Operation {
  exchanges: number;
  /** The exchange whose answer is dropped, from 1. With 0 all pass. */
  readonly doomed: number;
  readonly onLost: () => void;
}

/**
 * Makes a client that loses the answer of about every second operation. The operation before passes. So
 * the connection is open, and the relay knows which exchange is probably the last, such as a commit.
 * An operation loses one answer at most, so a retry gets through. Rejects as `connectAt` does.
 */
export async function losingClient(node: Address, connectAt: (relay: Address) => Promise<Client>): Promise<Client> {
  const sockets = new Set<Socket>();
  let open: Operation | null = null;
  let doomed = 0;
  const server = createServer({ noDelay: true }, (near) => {
    sockets.add(near.on("close", () => sockets.delete(near)));
    relay(near, connect({ ...node, noDelay: true }), () => open);
  });
  const stop = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  await once(server.listen(0, "127.0.0.1"), "listening");
  let client: Client;
  try {
    client = await connectAt({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  } catch (error) {
    stop();
    throw error;
  }
  return {
    async invoke(invocation, hooks) {
      const operation: Operation = { exchanges: 0, doomed, onLost: () => hooks.answerLost?.() };
      const called = (): void => {
        hooks.called();
        open = operation;
      };
      try {
        return await client.invoke(invocation, { ...hooks, called });
      } finally {
        open = null;
        doomed = doomed > 0 && operation.exchanges >= doomed ? 0 : operation.exchanges;
      }
    },
    close() {
      stop();
      client.close();
    },
  };
}

function relay(near: Socket, far: Socket, open: () => Operation | null): void {
  let asking: Operation | null = null;
  near.on("data", () => (asking = open())).pipe(far);
  let cut: NodeJS.Timeout | undefined;
  far.on("data", (bytes) => {
    if (cut !== undefined) return;
    const operation = asking === open() ? asking : null;
    asking = null;
    if (operation !== null && ++operation.exchanges === operation.doomed)
      cut = setTimeout(() => {
        // An operation that has ended did not need these bytes.
        if (operation === open()) operation.onLost();
        near.destroy();
      }, cutAfterMs);
    else if (!near.write(bytes)) far.pause();
  });
  near.on("drain", () => far.resume());
  // `close` follows each error.
  for (const socket of [near, far]) socket.on("error", () => undefined);
  far.on("close", () => cut ?? near.end());
  near.on("close", () => {
    clearTimeout(cut);
    far.destroy();
  });
}
