// Runs the built-in proxy server as a process:
//
//   node main.js [--host 127.0.0.1] [--port 0]
//
// The process prints {"listening": port} once the API answers, and ends on SIGTERM or SIGINT.
//
// A process with an IPC channel takes no options. It opens and closes servers as its parent asks (server/many-servers.ts),
// and ends with that parent.
import { parseArgs } from "node:util";
import { messageOf } from "./message-of.js";
import { ProxyServer } from "./server/api.js";
import { manyServers } from "./server/many-servers.js";

function serveParent(): void {
  // Without a callback, sending to a parent that is gone would raise an unhandled error.
  process.on(
    "message",
    manyServers((message) => process.send?.(message, () => undefined)),
  );
  process.once("disconnect", () => process.exit(0));
}

async function main(): Promise<void> {
  if (process.send !== undefined) return serveParent();

  const { values } = parseArgs({
    options: {
      host: { type: "string", default: "127.0.0.1" },
      port: { type: "string", default: "0" },
    },
  });
  const requestedPort = Number(values.port);
  if (!Number.isInteger(requestedPort) || requestedPort < 0 || requestedPort > 65535)
    throw new Error(`--port ${values.port} is not a port`);

  const server = new ProxyServer({ host: values.host, port: requestedPort });
  const { port } = await server.listen();

  let isStopping = false;
  const stop = (): void => {
    if (isStopping) return;
    isStopping = true;
    // Exit even if closing hangs.
    setTimeout(() => process.exit(0), 1000).unref();
    void server.close().finally(() => process.exit(0));
  };
  process.on("SIGTERM", stop);
  process.on("SIGINT", stop);

  process.stdout.write(`${JSON.stringify({ listening: port })}\n`);
}

main().catch((error: unknown) => {
  process.stderr.write(`proxy server: ${messageOf(error)}\n`);
  // Minos uses this exit code for its own errors.
  process.exit(254);
});
