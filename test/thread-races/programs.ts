// Builds the programs of this folder, and runs one under a tracer that holds its threads, without a cluster.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "vitest";
import type { CapabilityName, HoldOrder } from "../../cluster/index.js";
import { openInterceptor } from "../clock-nodes/behind-clock.js";
import { minos, temporaryFolder } from "../testing/minos.js";

/** Returns the path of the built program. */
export function build(source: string, ...flags: readonly string[]): string {
  const program = join(temporaryFolder(), "program");
  const args = [...flags, "-o", program, join(import.meta.dirname, source)];
  if (source.endsWith(".go")) execFileSync("go", ["build", ...args]);
  else execFileSync("gcc", ["-pthread", ...args]);
  return program;
}

/** Runs Minos on a variant of server.go or server.c. */
export function runServer(source: string, variant: string, args: readonly string[]) {
  const system = ["--system", join(import.meta.dirname, "system.mjs"), "--set", `variant=${variant}`];
  return minos(["run", ...system, ...args], { cwd: temporaryFolder(), environment: { RACING_SERVER: build(source) } });
}

/** `held` gets the function of each hold. */
export async function withHolds(settings: Omit<HoldOrder, "onHold">, ...abilities: readonly CapabilityName[]) {
  const { interceptor, errors, start } = await openInterceptor(null, { abilities: ["hold-threads", ...abilities] });
  const threads = interceptor.threads ?? expect.unreachable();
  const held: string[] = [];
  await threads.hold({ ...settings, onHold: (name) => void held.push(name) });

  /** Starts a program, and waits for its first line. `stop` sends SIGTERM, and returns the exit code. */
  async function run(...command: readonly string[]) {
    const { pid, firstLine, ended } = start(command);
    await firstLine;

    async function stop(): Promise<number | null> {
      process.kill(pid, "SIGTERM");
      return (await ended).code;
    }
    return { pid, stop };
  }
  return { threads, held, errors, run };
}
