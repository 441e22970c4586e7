// Starts a proxy server as a child process, either the built-in one or a real Toxiproxy, and waits until its API
// answers.
import { spawn, type ChildProcessWithoutNullStreams, type StdioOptions } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as elapse } from "node:timers/promises";
import { getText, operatingSystem } from "../index.js";
import { bundleProxyServer, compiledEntry } from "./build.js";
import { messageOf } from "./message-of.js";
import type { FromRouter, ToRouter } from "./server/router.js";

/** How long to wait until the API answers. */
const readyTimeoutMs = 10_000;

export interface ProxyServerOptions {
  /** The API's port on 127.0.0.1. */
  readonly port: number;
  /** Added to the child's environment, so that a clean-up can find it. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Called once when the process ends without `stop` having been called. */
  readonly onDeath?: (detail: string) => void;
}

export interface RunningProxyServer {
  /** Names the program and its version, for logs and environment.json. */
  readonly description: string;
  /** The URL of the API, as `http://host:port`. */
  readonly api: string;
  readonly pid: number;
  /** The channel to the server's router. A real Toxiproxy has no router, and never answers. */
  readonly router: RouterChannel;
  /** Sends SIGTERM, and SIGKILL after 3 s, and waits for the exit. Calling this twice is safe. */
  stop(): Promise<void>;
}

/** The IPC channel to the router in the built-in server (server/router.ts). */
export interface RouterChannel {
  /** Does nothing once the server has ended. */
  send(message: ToRouter): void;
  /** The listener gets null when the server ends. */
  onMessage(listener: (message: FromRouter | null) => void): void;
}

/** How long the server may take to end after SIGTERM. */
const stopGraceMs = 3000;
const keptLogLines = 50;

/** A child process, with the last lines that it wrote. */
class Child {
  readonly lines: string[] = [];
  /** Describes how the process has ended, or is null while it runs. */
  end: string | null = null;
  readonly ended: Promise<string>;
  isStopping = false;

  private constructor(
    private readonly child: ChildProcessWithoutNullStreams,
    readonly pid: number,
  ) {
    this.ended = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        const cause = signal ?? `code ${code}`;
        this.end = `ended with ${cause}`;
        resolve(this.end);
      });
    });
    for (const output of [child.stdout, child.stderr]) {
      createInterface({ input: output }).on("line", (line) => {
        this.lines.push(line);
        if (this.lines.length > keptLogLines) this.lines.shift();
      });
    }
  }

  /** Starts a program. `hasChannel` gives it an IPC channel. Rejects when the program cannot be started at all. */
  static async spawn(
    command: string,
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
    hasChannel = false,
  ): Promise<Child> {
    const stdio: StdioOptions = hasChannel ? ["pipe", "pipe", "pipe", "ipc"] : "pipe";
    // The child is detached, so that Ctrl-C reaches only Minos, which must heal the links before it stops the server.
    const child = spawn(command, args, {
      detached: true,
      stdio,
      env: { ...process.env, ...environment },
    }) as ChildProcessWithoutNullStreams;
    child.stdin.on("error", () => undefined);

    await once(child, "spawn").catch((error: unknown) => {
      throw new Error(`${command} cannot be started: ${messageOf(error)}`);
    });
    if (child.pid === undefined) throw new Error(`${command} has no process id`);
    return new Child(child, child.pid);
  }

  readonly channel: RouterChannel = {
    send: (message) => {
      if (this.child.connected) this.child.send(message, () => undefined);
    },
    onMessage: (listener) => {
      this.child.on("message", (message) => listener(message as FromRouter));
      void this.ended.then(() => listener(null));
    },
  };

  async stop(): Promise<void> {
    this.isStopping = true;
    if (this.end !== null) return;
    this.child.kill("SIGTERM");
    const killTimer = setTimeout(() => this.child.kill("SIGKILL"), stopGraceMs);
    await this.ended;
    clearTimeout(killTimer);
  }

  /** Returns the last lines of the output, for an error message. */
  tail(): string {
    // Skip the built-in server's start-up line.
    const notable = this.lines.filter((line) => !line.startsWith('{"listening":'));
    return notable.slice(-5).join("\n");
  }
}

/**
 * Starts the Toxiproxy program at the path `toxiproxy`, or the built-in server if that is null, and waits for its API.
 * If the start fails, the error quotes the server's last output.
 */
export async function startProxyServer(
  toxiproxy: string | null,
  { port, environment, onDeath }: ProxyServerOptions,
): Promise<RunningProxyServer> {
  const entry = toxiproxy === null ? await builtinEntry() : null;
  const address = ["--host", "127.0.0.1", "--port", String(port)];
  const args = entry === null ? address : [entry.path, ...address, "--exit-with-parent"];
  const api = `http://127.0.0.1:${port}`;

  try {
    const child = await Child.spawn(toxiproxy ?? process.execPath, args, environment, entry !== null);
    const version = await waitForApi(child, port).catch(async (error: unknown) => {
      await child.stop();
      const name = toxiproxy ?? "the built-in proxy server";
      throw new Error(`${name} did not start: ${messageOf(error)}\n${child.tail()}`, { cause: error });
    });

    const description = toxiproxy === null ? "built-in" : `${toxiproxy} ${version}`;
    void child.ended.then((ending) => {
      if (!child.isStopping) onDeath?.([`the proxy server (${description}) ${ending}`, child.tail()].join("\n").trim());
    });
    return { description, api, pid: child.pid, router: child.channel, stop: () => child.stop() };
  } finally {
    if (entry !== null && entry.directory !== null) await rm(entry.directory, { recursive: true, force: true });
  }
}

/** The text of the bundled server, which is built only once. */
let bundle: Promise<string> | null = null;

/** Returns the compiled main.js, or else writes a bundle to a temporary `directory` that the caller must remove. */
async function builtinEntry(): Promise<{ readonly path: string; readonly directory: string | null }> {
  const compiled = compiledEntry();
  if (compiled !== null) return { path: compiled, directory: null };

  bundle ??= bundleProxyServer();
  const text = await bundle;
  const directory = await mkdtemp(join(tmpdir(), "minos-proxy-"));
  const path = join(directory, "proxy-server.mjs");
  await writeFile(path, text);
  return { path, directory };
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
