// Identifies the owner of a run, so that another process can check whether it is alive. Pids are
// reused, so an owner also has a start time and a boot id.
import * as v from "valibot";
import { operatingSystem } from "./os/index.js";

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
  const facts = operatingSystem.processesSync([pid]).factsOf(pid);
  return facts === null || facts.state === "exited" ? null : facts.startTime;
}

export function currentOwner(): Owner {
  const startTime = startTimeOf(process.pid);
  if (startTime === null) throw new Error("the start time of this process cannot be read");
  return { pid: process.pid, startTime, bootId: operatingSystem.bootId() };
}

export function ownerLives(owner: Owner): boolean {
  return owner.bootId === operatingSystem.bootId() && startTimeOf(owner.pid) === owner.startTime;
}

/** For files; the inverse of `parseOwner`. */
export const formatOwner = (owner: Owner): string => JSON.stringify(owner);

/** Returns null for an invalid owner. Minos must not remove anything that has one. */
export function parseOwner(text: string): Owner | null {
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), ownerSchema), text);
  return success ? output : null;
}
