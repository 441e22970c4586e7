// Starts a process of a client command, the user's client in any language (docs/clients.md), on this machine.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { UsageError } from "../../../common/index.js";
import { sendSignal, type ClientProcess } from "../../index.js";
import type { RunProcesses } from "../../local/index.js";

/** Throws UsageError on Windows, which has neither the shell nor the process groups. */
export function assertShellAvailable(): void {
  if (process.platform === "win32")
    throw new UsageError("--client needs Linux or macOS", "on Windows, run Minos in WSL");
}

/**
 * A shell script that runs the command in `$0`, with a watchdog in the background. The watchdog reads descriptor 3,
 * a pipe that closes when Minos ends in any way. It then kills the whole process group, even if the client hangs.
 */
const withWatchdog = '(read -r _ <&3; kill -KILL 0) >/dev/null 2>&1 & exec /bin/sh -c "$0" 3<&-';

/**
 * Runs the command with `sh` in the working directory. The optional `registry` marks the process, so that Minos can
 * later find and kill children that have left its process group.
 */
export async function startHere(
  command: string,
  environment: Readonly<Record<string, string>>,
  registry?: RunProcesses,
): Promise<ClientProcess> {
  // The client gets a process group of its own. The terminal's Ctrl-C then does not reach it, and Minos can kill all
  // its processes with one signal.
  const child = spawn("/bin/sh", ["-c", withWatchdog, command], {
    stdio: ["pipe", "pipe", "pipe", "pipe"],
    detached: true,
    env: { ...process.env, ...environment, ...registry?.environment() },
  });

  let hasEnded = false;
  // After the exit, an unrelated process may get the group's id, so no signal is sent any more.
  const signal = (name: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void => {
    if (!hasEnded && child.pid !== undefined) sendSignal({ pid: -child.pid }, name);
  };
  const kill = (): void => signal("SIGKILL");
  const ended = new Promise<number | string>((resolve) =>
    child.once("exit", (code, exitSignal) => {
      // This kills any children that the command has left behind.
      kill();
      hasEnded = true;
      child.stdio[3]?.destroy();
      resolve(code ?? String(exitSignal));
    }),
  );

  await once(child, "spawn");
  registry?.holdGroup(child);
  return { input: child.stdin, output: child.stdout, errors: child.stderr, ended, kill, signal };
}
