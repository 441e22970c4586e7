// The process of a proxy server.
import { spawn, type ChildProcessWithoutNullStreams, type StdioOptions } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { messageOf } from "./message-of.js";

/** How long the server may take to end after SIGTERM. */
const stopGraceMs = 3000;
const keptLogLines = 50;

/** A child process, with the last lines that it wrote. */
export class Child {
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

  /** Does nothing once the process has ended. */
  send(message: object): void {
    if (this.child.connected) this.child.send(message, () => undefined);
  }

  onMessage(listener: (message: unknown) => void): void {
    this.child.on("message", listener);
  }

  /** Sends SIGTERM, and SIGKILL after 3 s, and waits for the exit. */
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
    return this.lines.slice(-5).join("\n");
  }

  describeDeath(description: string): string {
    return [`the proxy server (${description}) ${this.end}`, this.tail()].join("\n").trim();
  }
}
