// Runs the commands of Minos on a target, as the benchmarks of finds need them. All output goes to stderr.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Target } from "./set-ups.js";

/** Whether this line of a hunt says that a run has ended in a violation. A known bug has another label. */
export const isRunWithViolation = (line: string): boolean => /^run *\d+ +VIOLATION /.test(line);

export class Commands {
  /** `root` is a built checkout of Minos. */
  constructor(
    private readonly root: string,
    private readonly target: Target,
  ) {}

  /** Returns the exit code. */
  run(...args: readonly string[]): number | null {
    return spawnSync(process.execPath, [this.#program, ...args], { ...this.#options, stdio: ["ignore", 2, 2] }).status;
  }

  /** Runs a command with `--json`. Throws SyntaxError if it has printed no document. */
  json(...args: readonly string[]): { readonly exitCode: number | null; readonly document: unknown } {
    const { status, stdout } = spawnSync(process.execPath, [this.#program, ...args, "--json"], {
      ...this.#options,
      stdio: ["ignore", "pipe", 2],
      encoding: "utf8",
      maxBuffer: Infinity,
    });
    return { exitCode: status, document: JSON.parse(stdout) };
  }

  /** Makes a hunt, and interrupts it at the first line for which `endsHunt` is true. Resolves to the exit code. */
  async hunt(args: readonly string[], endsHunt: (line: string) => boolean): Promise<number | null> {
    const hunt = spawn(process.execPath, [this.#program, "hunt", ...this.target.args, ...args], {
      ...this.#options,
      stdio: ["ignore", "ignore", "pipe"],
    });
    const exited = once(hunt, "exit");

    for await (const line of createInterface(hunt.stderr)) {
      console.error(line);
      if (!hunt.killed && endsHunt(line)) hunt.kill("SIGINT");
    }

    await exited;
    return hunt.exitCode;
  }

  get #program(): string {
    return join(this.root, "dist", "cli", "main.js");
  }

  get #options() {
    return { cwd: this.target.cwd, env: { ...process.env, ...this.target.environment } };
  }
}
