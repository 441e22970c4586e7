// Decides whether the leftovers of a run may be removed. The owner of a run is the Minos process that started it, and
// a record that identifies the owner is stored with the run's processes, containers and folders. `minos clean` removes
// these only if the owner is certainly dead.
//
// A pid does not identify a process: pids are reused, and mean nothing on another machine or in another PID namespace.
// So the record also has the start time of the process, the id of the machine's boot, and the namespaces.
import * as v from "valibot";
import { pidNamespaceOf, placeOfProcess } from "../../common/index.js";
import { operatingSystem, readText } from "./os/index.js";

export const ownerSchema = v.object({
  pid: v.number(),
  /** When the process began. It is only compared for equality. On Linux it counts clock ticks since the boot. */
  startTime: v.string(),
  /** Identifies the boot of the machine in which the process ran. */
  bootId: v.string(),
  /**
   * The owner's machine, PID namespace and time namespace, joined by "_" (`placeOfProcess`). An owner without this
   * field is taken to share them with this process.
   */
  place: v.optional(v.string()),
});
export type Owner = Readonly<v.InferOutput<typeof ownerSchema>>;

/** What a clean-up did, in sentences for the user. */
export interface CleanReport {
  readonly removed: readonly string[];
  /** The runs that were left alone, each with the reason, such as that its owner lives. */
  readonly kept: readonly string[];
  /** What could not be removed. */
  readonly failed: readonly string[];
}

/** The start time of a process, or null if there is no such process. */
export function startTimeOf(pid: number): string | null {
  const facts = operatingSystem.processesSync([pid]).factsOf(pid);
  return facts === null || facts.state === "exited" ? null : facts.startTime;
}

/** The record that identifies this process as an owner. */
export function currentOwner(): Owner {
  const startTime = startTimeOf(process.pid);
  if (startTime === null) throw new Error("the start time of this process cannot be read");
  return { pid: process.pid, startTime, bootId: operatingSystem.bootId(), place: placeOfProcess() };
}

/**
 * Whether an owner still runs. It is `hidden` if this process cannot find out, for example because the owner is on
 * another machine. `why` is a sentence for the user.
 */
export type Fate = { readonly is: "dead" } | { readonly is: "alive" | "hidden"; readonly why: string };

/** Linux gives this number to the PID namespace that sees all processes (PROC_PID_INIT_INO). */
const rootPidNamespace = "4026531836";

/** The pids that a process has in nested PID namespaces: first in the one that /proc shows, and last in its own. */
const namespacedPidsOf = (pid: number | "self"): readonly string[] =>
  /^NSpid:\s*(.*)$/m.exec(readText(`/proc/${pid}/status`) ?? "")?.[1]?.split(/\s+/) ?? [];

/** Whether another user's process has this pid, but /proc conceals it, as the mount option `hidepid` does. */
function isConcealed(pid: number): boolean {
  try {
    // The signal 0 is not sent. It only asks whether the process exists.
    process.kill(pid, 0);
    return false;
  } catch (error) {
    const isOfOtherUser = (error as NodeJS.ErrnoException).code === "EPERM";
    return isOfOtherUser && operatingSystem.processesSync([pid]).factsOf(pid) === null;
  }
}

/**
 * Finds out whether a process still runs. `isSame` says whether the process that now has the pid is the same one; it
 * is called only if the pid belongs to our own namespace. If the caller knows no `bootId`, the machine's name in
 * `place` alone decides whether the process ran on this machine.
 */
export function fateOfProcess(
  { pid, place = placeOfProcess(), bootId }: Pick<Owner, "pid" | "place"> & Partial<Pick<Owner, "bootId">>,
  isSame: () => boolean,
): Fate {
  const [machine, namespace = "", timeNamespace] = place.split("_");
  const [ownMachine, ownNamespace, ownTimeNamespace] = placeOfProcess().split("_");
  const hidden = (where: string): Fate => ({ is: "hidden", why: `its owner, process ${pid} ${where}, may be alive` });

  // Another boot id means either another machine, or an earlier boot of this one, which no process has survived.
  if (bootId !== operatingSystem.bootId()) {
    if (machine !== ownMachine) return hidden("of another machine or container");
    if (bootId !== undefined) return { is: "dead" };
  }

  const alive = (where = ""): Fate => ({ is: "alive", why: `its owner, process ${pid}${where}, is still running` });
  if (namespace === ownNamespace && timeNamespace === ownTimeNamespace) {
    if (isSame()) return alive();
    return isConcealed(pid) ? hidden("of another user") : { is: "dead" };
  }

  // The process is in another namespace. It is dead only if we can see into that namespace and do not find it there.
  // The root namespace sees into all others, and seeing one process of a namespace means seeing them all.
  let seesOwnersNamespace = ownNamespace === rootPidNamespace;
  // If /proc shows our own namespace, then any process with only one pid is in that namespace too.
  const showsOwnNamespace = namespacedPidsOf("self").length === 1;
  for (const visiblePid of operatingSystem.processesSync().pids()) {
    const pids = namespacedPidsOf(visiblePid);
    // `pidNamespaceOf` gives "" for a process of another user, whose namespace cannot be read.
    const visibleNamespace = showsOwnNamespace && pids.length === 1 ? ownNamespace : pidNamespaceOf(visiblePid);
    if (visibleNamespace === namespace && pids.length > 0) seesOwnersNamespace = true;

    // The last of `pids` is the pid by which the visible process knows itself. If that is the owner's pid, and the
    // process lives in the owner's namespace, it is the owner. If its namespace cannot be read, it may be the owner.
    if (Number(pids.at(-1)) !== pid || startTimeOf(visiblePid) === null) continue;
    if (visibleNamespace === namespace) return alive(" of another namespace");
    if (visibleNamespace === "") return hidden("of another PID namespace");
  }

  return seesOwnersNamespace && namespace !== "" ? { is: "dead" } : hidden("of another PID namespace");
}

/** Whether the owner is dead, alive, or hidden from this process. */
export const fateOf = (owner: Owner): Fate => fateOfProcess(owner, () => startTimeOf(owner.pid) === owner.startTime);

export const mayLive = (owner: Owner): boolean => fateOf(owner).is !== "dead";

/**
 * Says why a run must not be removed, or returns null if it may. `ended` lists the runs that the user has declared
 * ended (`minos clean --ended`), which counts only if their owner is hidden.
 */
export function reasonToKeepRun(run: string, owner: Owner, ended: readonly string[] = []): string | null {
  const fate = fateOf(owner);
  if (fate.is !== "hidden") return fate.is === "alive" ? fate.why : null;
  return ended.includes(run) ? null : `${fate.why}; if it has ended: minos clean --ended ${run}`;
}

/** The text that is stored for an owner. `parseOwner` reads it. */
export const formatOwner = (owner: Owner): string => JSON.stringify(owner);

/** Returns null if the text is no valid owner. The caller must then not remove what the text belongs to. */
export function parseOwner(text: string): Owner | null {
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), ownerSchema), text);
  return success ? output : null;
}
