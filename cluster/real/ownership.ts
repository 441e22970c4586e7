// Identifies the owner of a run, so that another process can check whether it is alive. Pids are
// reused, so an owner also has a start time and a boot id. Nothing is removed unless its owner is certainly dead.
import * as v from "valibot";
import { pidNamespaceOf, placeOfProcess } from "../../common/index.js";
import { operatingSystem, readText } from "./os/index.js";

export const ownerSchema = v.object({
  pid: v.number(),
  /** Opaque; equal for equal processes. On Linux clock ticks since boot. */
  startTime: v.string(),
  /** Opaque; changes when the machine boots. */
  bootId: v.string(),
  /** Its machine and its namespaces (`placeOfProcess`). Owners of an older Minos lack it, and count as local. */
  place: v.optional(v.string()),
});
export type Owner = Readonly<v.InferOutput<typeof ownerSchema>>;

/** What a clean-up did, in sentences for the user. */
export interface CleanReport {
  readonly removed: readonly string[];
  /** Runs that were left alone, each with the reason: its owner lives, or may live. */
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
  return { pid: process.pid, startTime, bootId: operatingSystem.bootId(), place: placeOfProcess() };
}

/** `hidden`: this process cannot know. `why` describes a process that is not dead, for the user. */
export type Fate = { readonly is: "dead" } | { readonly is: "alive" | "hidden"; readonly why: string };

/** Linux gives this number to the PID namespace that sees all processes (PROC_PID_INIT_INO). */
const firstNamespace = "4026531836";

/** The pids of a process, from the namespace that /proc shows down to its own. */
const pidsOf = (pid: number | "self"): readonly string[] =>
  /^NSpid:\s*(.*)$/m.exec(readText(`/proc/${pid}/status`) ?? "")?.[1]?.split(/\s+/) ?? [];

/**
 * Whether a process still runs. `isSame` compares it with the process that now has its pid, and is asked only if that
 * pid means the same here. Without a boot id, a machine is known only by its name.
 */
export function fateOfProcess(
  { pid, place = placeOfProcess(), bootId }: Pick<Owner, "pid" | "place"> & Partial<Pick<Owner, "bootId">>,
  isSame: () => boolean,
): Fate {
  const [machine, namespace = "", clock] = place.split("_");
  const [ownMachine, ownNamespace, ownClock] = placeOfProcess().split("_");
  const hidden = (where: string): Fate => ({ is: "hidden", why: `its owner, process ${pid} ${where}, may be alive` });
  if (bootId !== operatingSystem.bootId()) {
    if (machine !== ownMachine) return hidden("of another machine or container");
    if (bootId !== undefined) return { is: "dead" };
  }
  const alive = (where = ""): Fate => ({ is: "alive", why: `its owner, process ${pid}${where}, lives` });
  if (namespace === ownNamespace && clock === ownClock) return isSame() ? alive() : { is: "dead" };
  // Whoever sees one process of a namespace sees them all.
  let seesAll = ownNamespace === firstNamespace;
  const showsOwnNamespace = pidsOf("self").length === 1;
  for (const seen of operatingSystem.processesSync().pids()) {
    const pids = pidsOf(seen);
    // The namespace of another user's process cannot be read.
    const itsNamespace = showsOwnNamespace && pids.length === 1 ? ownNamespace : pidNamespaceOf(seen);
    if (itsNamespace === namespace && pids.length > 0) seesAll = true;
    if (Number(pids.at(-1)) !== pid || startTimeOf(seen) === null) continue;
    if (itsNamespace === namespace) return alive(" of another namespace");
    if (itsNamespace === "") return hidden("of another PID namespace");
  }
  return seesAll && namespace !== "" ? { is: "dead" } : hidden("of another PID namespace");
}

export const fateOf = (owner: Owner): Fate => fateOfProcess(owner, () => startTimeOf(owner.pid) === owner.startTime);

export const mayLive = (owner: Owner): boolean => fateOf(owner).is !== "dead";

/** Why a run must stay, or null. The user says that the runs in `ended` have ended, which counts only if Minos cannot know. */
export function reasonToKeepRun(run: string, owner: Owner, ended: readonly string[] = []): string | null {
  const fate = fateOf(owner);
  if (fate.is !== "hidden") return fate.is === "alive" ? fate.why : null;
  return ended.includes(run) ? null : `${fate.why}; if it has ended: minos clean --ended ${run}`;
}

/** For files; the inverse of `parseOwner`. */
export const formatOwner = (owner: Owner): string => JSON.stringify(owner);

/** Returns null for an invalid owner. Minos must not remove anything that has one. */
export function parseOwner(text: string): Owner | null {
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), ownerSchema), text);
  return success ? output : null;
}
