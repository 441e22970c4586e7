// Holds the proxy servers of many clusters in one process. Each has its own API, limits and router, and the parent
// process (../builtin-servers.ts) names it by an `id`.
import { messageOf } from "../message-of.js";
import { ProxyServer } from "./api.js";
import { router, type FromRouter, type Router, type ToRouter } from "./router.js";

export type ToServers = { readonly id: number } & (
  | { readonly type: "open"; readonly port: number }
  | { readonly type: "close" }
  | { readonly type: "router"; readonly message: ToRouter }
);

export type FromServers = { readonly id: number } &
  /** The answer to `open` or `close`. `problem` says why the server does not listen. */
  ({ readonly type: "done"; readonly problem?: string } | { readonly type: "router"; readonly message: FromRouter });

/** Returns the handler of the parent's messages. */
export function manyServers(send: (message: FromServers) => void): (message: ToServers) => void {
  const servers = new Map<number, { readonly server: ProxyServer; readonly routes: Router }>();

  async function open(id: number, port: number): Promise<void> {
    const server = new ProxyServer({ host: "127.0.0.1", port });
    await server.listen();

    const routes = router(
      (message) => send({ type: "router", id, message }),
      (socket, target) => server.adopt(socket, target),
    );
    servers.set(id, { server, routes });
  }

  async function close(id: number): Promise<void> {
    const opened = servers.get(id);
    servers.delete(id);
    opened?.routes.close();
    await opened?.server.close();
  }

  return (request) => {
    const { id } = request;
    if (request.type === "router") return servers.get(id)?.routes.take(request.message);

    (request.type === "open" ? open(id, request.port) : close(id)).then(
      () => send({ type: "done", id }),
      (error: unknown) => send({ type: "done", id, problem: messageOf(error) }),
    );
  };
}
