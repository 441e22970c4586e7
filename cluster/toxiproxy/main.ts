// Runs the built-in proxy server as a process:
//
//   node main.js [--host 127.0.0.1] [--port 0] [--exit-with-parent]
//
// The process prints {"listening": port} once the API answers, and ends on SIGTERM or SIGINT. With --exit-with-parent,
// it also ends when its standard input closes. Over an IPC channel, its parent can make it listen at further addresses,
// and say where each connection to them must go (server/router.ts).
import { parseArgs } from "node:util";
import { messageOf } from "./message-of.js";
import { ProxyServer } from "./server/api.js";
import { router } from "./server/router.js";

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      host: { type: "string", default: "127.0.0.1" },
      port: { type: "string", default: "0" },
      "exit-with-parent": { type: "boolean", default: false },
    },
  });
  const requestedPort = Number(values.port);
  if (!Number.isInteger(requestedPort) || requestedPort < 0 || requestedPort > 65535)
    throw new Error(`--port ${values.port} is not a port`);

  const server = new ProxyServer({ host: values.host, port: requestedPort });
  const handle = router(
    // Without a callback, sending to a parent that is gone would raise an unhandled error.
    (message) => process.send?.(message, () => undefined),
    (socket, target) => server.adopt(socket, target),
  );
  process.on("message", handle);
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
  if (values["exit-with-parent"]) {
    process.stdin.on("error", stop);
    process.stdin.on("close", stop);
    process.stdin.resume();
  }

  process.stdout.write(`${JSON.stringify({ listening: port })}\n`);
}

main().catch((error: unknown) => {
  process.stderr.write(`proxy server: ${messageOf(error)}\n`);
  // Minos uses this exit code for its own errors.
  process.exit(254);
});
