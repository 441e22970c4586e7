// Runs a program on a clock of its own, without a cluster.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished } from "vitest";
import { ExpectedExits } from "../../cluster/expected-exits.js";
import { nodeName, type CapabilityName, type ClockTrouble } from "../../cluster/index.js";
import { NodeInterceptor, type NodeInterceptorOptions } from "../../cluster/real/interceptor/node-interceptor.js";
import { temporaryFolder } from "../testing/minos.js";

export const probe = (name: string): string => join(import.meta.dirname, "probes", name);

/** An interceptor whose clock has this trouble from the start. Without `abilities`, it can do no more than that needs. */
export function withClock(trouble: ClockTrouble | null, ...abilities: readonly CapabilityName[]) {
  return openInterceptor(trouble, { abilities: [trouble?.how === "rate" ? "clock-rate" : "clock", ...abilities] });
}

/** An interceptor whose clocks both run at this speed, from now on. */
export function withFastClock(speed: number) {
  return openInterceptor(null, { abilities: ["clock-rate"], sharedClock: { speed, originMs: Date.now() } });
}

export async function openInterceptor(
  trouble: ClockTrouble | null,
  options: Pick<NodeInterceptorOptions, "abilities" | "sharedClock">,
) {
  const folder = temporaryFolder();
  const errors: string[] = [];
  const interceptor = new NodeInterceptor({
    node: nodeName("n1"),
    directory: join(folder, "interceptor"),
    ...options,
    exits: new ExpectedExits(),
    report: () => undefined,
    emit: (event) => {
      if (event.type === "error") errors.push(event.detail);
    },
  });
  onTestFinished(() => interceptor.close());
  await interceptor.open();
  const setClock = async (next: ClockTrouble | null) => (interceptor.clock ?? expect.unreachable()).set(next);
  await interceptor.clock?.set(trouble);

  /** `before` goes before the interceptor. Each line of the output comes with the machine's time. */
  function start(command: readonly string[], before: readonly string[] = []) {
    const [program = "", ...args] = [...before, ...interceptor.args(folder), ...command];
    interceptor.beforeStart();
    const child = spawn(program, args, { stdio: ["ignore", "pipe", "ignore"], detached: true });
    onTestFinished(() => {
      if (child.exitCode === null && child.signalCode === null) process.kill(-Number(child.pid), "SIGKILL");
    });
    const lines: { readonly text: string; readonly atMs: number }[] = [];
    const reader = createInterface(child.stdout).on("line", (text) => lines.push({ text, atMs: performance.now() }));
    const ended = once(child, "close").then(([code]) => ({ code: code as number | null, lines }));
    return { pid: Number(child.pid), ended, firstLine: Promise.race([once(reader, "line"), once(reader, "close")]) };
  }
  return { interceptor, errors, setClock, start };
}
