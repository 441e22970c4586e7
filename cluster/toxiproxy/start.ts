// Starts a proxy server, either the built-in one or a real Toxiproxy, and waits until its API answers.
import { setTimeout as elapse } from "node:timers/promises";
import { getText, operatingSystem } from "../index.js";
import { startBuiltinServer } from "./builtin-servers.js";
import { Child } from "./child.js";
import { messageOf } from "./message-of.js";
import { readyTimeoutMs, type ProxyServerOptions, type RunningProxyServer } from "./running-server.js";

/**
 * Starts the Toxiproxy program at the path `toxiproxy`, or the built-in server if that is null, and waits for its API.
 * If the start fails, the error quotes the server's last output.
 */
export async function startProxyServer(
  toxiproxy: string | null,
  options: ProxyServerOptions,
): Promise<RunningProxyServer> {
  if (toxiproxy === null) return startBuiltinServer(options);

  const { port, environment, onDeath } = options;
  const child = await Child.spawn(toxiproxy, ["--host", "127.0.0.1", "--port", String(port)], environment);
  const version = await waitForApi(child, port).catch(async (error: unknown) => {
    await child.stop();
    throw new Error(`${toxiproxy} did not start: ${messageOf(error)}\n${child.tail()}`, { cause: error });
  });

  const description = `${toxiproxy} ${version}`;
  void child.ended.then(() => {
    if (!child.isStopping) onDeath?.(child.describeDeath(description));
  });
  const router = { send: () => undefined, onMessage: () => undefined };
  return { description, api: `http://127.0.0.1:${port}`, pid: child.pid, router, stop: () => child.stop() };
}

/** Waits until the child's API answers, and returns the version that it reports. */
async function waitForApi(child: Child, port: number): Promise<string> {
  const giveUpMs = performance.now() + readyTimeoutMs;
  while (performance.now() < giveUpMs) {
    // A Toxiproxy that cannot bind its port stays alive, and only its log shows the failure.
    const problem = child.end ?? child.lines.find((line) => line.includes("Server finished with error"));
    if (problem !== undefined) throw new Error(problem);

    // Another program may answer at this port, so the child itself must hold the listening socket.
    const listeners = await operatingSystem.listeners([port]);
    if (listeners.some((socket) => socket.isHeldBy(child.pid))) {
      const answer = await getText({ host: "127.0.0.1", port }, "/version", AbortSignal.timeout(1000)).catch(
        () => null,
      );
      // Old releases of Toxiproxy answer with plain text and not with JSON. Their version stays empty.
      if (answer !== null) return /"version": "([^"]*)"/.exec(answer)?.[1] ?? "";
    }
    await elapse(40);
  }
  throw new Error(`no answer within ${readyTimeoutMs} ms`);
}
