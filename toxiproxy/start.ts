// Starting a proxy server as a child process: the built-in one, or a real Toxiproxy.
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as elapse } from "node:timers/promises";
import { operatingSystem } from "../cluster/index.js";
import { bundleProxyServer, compiledEntry } from "./build.js";
import { messageOf } from "./message-of.js";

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
  /** For logs and environment.json: which program, which version. */
  readonly description: string;
  /** `http://host:port`. */
  readonly api: string;
  readonly pid: number;
  /** SIGTERM, then SIGKILL after 3 s. Safe to call twice. */
  stop(): Promise<void>;
}

const stopGraceMs = 3000;
const keptLogLines = 50;

/** A child process with its end and the last lines it wrote. */
class Child {
  readonly lines: string[] = [];
  /** Null while it runs. */
  end: string | null = null;
  readonly ended: Promise<string>;
  isStopping = false;

  private constructor(
    private readonly child: ChildProcessWithoutNullStreams,
    readonly pid: number,
  ) {
    this.ended = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        this.end = `ended with ${signal ?? `code ${code}`}`;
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

  /** Rejects when the program cannot be started at all. */
  static async spawn(
    command: string,
    args: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<Child> {
    // Detached, so that Ctrl-C reaches only Minos, which heals and stops in its own order.
    const child = spawn(command, args, { detached: true, env: { ...process.env, ...environment } });
    child.stdin.on("error", () => undefined);
    await once(child, "spawn").catch((error: unknown) => {
      throw new Error(`${command} cannot be started: ${messageOf(error)}`);
    });
    if (child.pid === undefined) throw new Error(`${command} has no process id`);
    return new Child(child, child.pid);
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    if (this.end !== null) return;
    this.child.kill("SIGTERM");
    const killer = setTimeout(() => this.child.kill("SIGKILL"), stopGraceMs);
    await this.ended;
    clearTimeout(killer);
  }

  tail(): string {
    // Skip the built-in server's start-up line.
    const news = this.lines.filter((line) => !line.startsWith('{"listening":'));
    return news.slice(-5).join("\n");
  }
}

/**
 * Starts the program `toxiproxy`, or the built-in server for null, and waits for its API.
 * On failure, the error holds its last output.
 */
export async function startProxyServer(
  toxiproxy: string | null,
  { port, environment, onDeath }: ProxyServerOptions,
): Promise<RunningProxyServer> {
  const entry = toxiproxy === null ? await builtinEntry() : null;
  const address = ["--host", "127.0.0.1", "--port", String(port)];
  const words = entry === null ? address : [entry.path, ...address, "--counters", "--exit-with-parent"];
  const api = `http://127.0.0.1:${port}`;
  try {
    const child = await Child.spawn(toxiproxy ?? process.execPath, words, environment);
    const version = await untilItAnswers(child, api, port).catch(async (error: unknown) => {
      await child.stop();
      const name = toxiproxy ?? "the built-in proxy server";
      throw new Error(`${name} did not start: ${messageOf(error)}\n${child.tail()}`, { cause: error });
    });
    const description = toxiproxy === null ? "built-in" : `${toxiproxy} ${version}`;
    void child.ended.then((how) => {
      if (!child.isStopping) onDeath?.([`the proxy server (${description}) ${how}`, child.tail()].join("\n").trim());
    });
    return { description, api, pid: child.pid, stop: () => child.stop() };
  } finally {
    if (entry !== null && entry.directory !== null) await rm(entry.directory, { recursive: true, force: true });
  }
}

let bundle: Promise<string> | null = null;

/** The compiled entry, or a bundle in a temporary directory that the caller must remove. */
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

/** Resolves to the version. */
async function untilItAnswers(child: Child, api: string, port: number): Promise<string> {
  const giveUpMs = performance.now() + readyTimeoutMs;
  while (performance.now() < giveUpMs) {
    // A Toxiproxy that cannot bind its port stays alive without one: its log says so.
    const problem = child.end ?? child.lines.find((line) => line.includes("Server finished with error"));
    if (problem !== undefined) throw new Error(problem);
    // Another program may answer at this port: what counts is that the child holds the listener.
    if ((await operatingSystem.listeners([port])).some((socket) => socket.isHeldBy(child.pid))) {
      const answer = await fetch(`${api}/version`, { signal: AbortSignal.timeout(1000) }).catch(() => null);
      if (answer?.ok === true) return /"version": "([^"]*)"/.exec(await answer.text())?.[1] ?? "";
    }
    await elapse(10);
  }
  throw new Error(`no answer within ${readyTimeoutMs} ms`);
}
