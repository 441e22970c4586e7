// Identifies the owner of a run, so that another process can check whether it is alive. Pids are
// reused, so an owner also has a start time and a boot id.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import * as v from "valibot";
import { readProcess } from "./proc.js";

export const ownerSchema = v.object({
  pid: v.number(),
  /** Opaque; equal for equal processes. On Linux clock ticks since boot. */
  startTime: v.string(),
  /** Opaque; changes when the machine boots. */
  bootId: v.string(),
});
export type Owner = Readonly<v.InferOutput<typeof ownerSchema>>;

/** What a clean-up did, in sentences for the user. */
export interface CleanReport {
  readonly removed: readonly string[];
  /** Runs that were left alone, because their owner lives. */
  readonly kept: readonly string[];
  /** What could not be removed. */
  readonly failed: readonly string[];
}

/** The start time of a process, or null if there is no such process. */
export function startTimeOf(pid: number): string | null {
  if (process.platform !== "linux") return fromCommand("ps", ["-o", "lstart=", "-p", String(pid)]);
  const facts = readProcess(pid);
  return facts === null || facts.state === "exited" ? null : facts.startTime;
}

export function bootId(): string {
  const id =
    process.platform === "linux"
      ? readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim()
      : fromCommand("sysctl", ["-n", "kern.boottime"]);
  return id ?? "unknown";
}

export function currentOwner(): Owner {
  const startTime = startTimeOf(process.pid);
  if (startTime === null) throw new Error("the start time of this process cannot be read");
  return { pid: process.pid, startTime, bootId: bootId() };
}

export function ownerLives(owner: Owner): boolean {
  return owner.bootId === bootId() && startTimeOf(owner.pid) === owner.startTime;
}

/** For files; the inverse of `parseOwner`. */
export const formatOwner = (owner: Owner): string => JSON.stringify(owner);

/** Returns null for an invalid owner. Minos must not remove anything that has one. */
export function parseOwner(text: string): Owner | null {
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), ownerSchema), text);
  return success ? output : null;
}

function fromCommand(command: string, args: readonly string[]): string | null {
  try {
    const text = execFileSync(command, args, { encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
    return text === "" ? null : text;
  } catch {
    return null;
  }
}
