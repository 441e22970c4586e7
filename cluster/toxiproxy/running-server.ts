// What the built-in proxy server and a real Toxiproxy have in common once they run.
import type { FromRouter, ToRouter } from "./server/router.js";

/** How long to wait until the API answers. */
export const readyTimeoutMs = 10_000;

export interface ProxyServerOptions {
  /** The API's port on 127.0.0.1. */
  readonly port: number;
  /** Added to the environment of a real Toxiproxy, so that a clean-up can find it. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Called once when the process ends without `stop` having been called. */
  readonly onDeath?: (detail: string) => void;
}

export interface RunningProxyServer {
  /** Names the program and its version, for logs and environment.json. */
  readonly description: string;
  /** The URL of the API, as `http://host:port`. */
  readonly api: string;
  /** The built-in servers of one process of Minos all have the same pid. */
  readonly pid: number;
  /** The channel to the server's router. A real Toxiproxy has no router, and never answers. */
  readonly router: RouterChannel;
  /** Resolves when the server has closed all its sockets. Calling this twice is safe. */
  stop(): Promise<void>;
}

/** The IPC channel to the router in the built-in server (server/router.ts). */
export interface RouterChannel {
  /** Does nothing once the server has ended. */
  send(message: ToRouter): void;
  /** The listener gets null when the server ends. */
  onMessage(listener: (message: FromRouter | null) => void): void;
}
