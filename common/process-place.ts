// A pid names a process only on one machine and in one PID namespace. Minos stores pids, for example in the names of
// temporary files, and a folder may be shared by containers or machines. So each stored pid comes with the "place" of
// its process: a short text that is equal for two processes only if the same pid means the same process to both.
import { createHash } from "node:crypto";
import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";

/** Returns the result of `read` on Linux, and an empty text on other systems or if it fails. */
function orEmpty(read: () => string): string {
  try {
    return process.platform === "linux" ? read() : "";
  } catch {
    return "";
  }
}

const shortHash = (text: string, length: number): string =>
  createHash("sha256").update(text).digest("hex").slice(0, length);

/** The number of a process's PID namespace. Empty if that cannot be read, or if the system has no namespaces. */
export const pidNamespaceOf = (pid: number | "self"): string =>
  orEmpty(() => readlinkSync(`/proc/${pid}/ns/pid`)).replaceAll(/\D/g, "");

/** The cached result of `placeOfProcess`. */
let place: string | undefined;

/**
 * The place of this process, as `MACHINE_NAMESPACE_CLOCK`, which fits into a file's name and stays the same after a
 * reboot. MACHINE is a hash of the host's name and id, and NAMESPACE is the number of the PID namespace. CLOCK is a
 * hash of the clock offsets of Linux' time namespace. Minos tells a process from a later one with the same pid by its
 * start time. The offsets shift all start times, so start times can be compared only where the offsets are equal.
 */
export function placeOfProcess(): string {
  const read = (path: string): string => orEmpty(() => readFileSync(path, "utf8"));
  place ??= [
    shortHash(`${hostname()} ${read("/etc/machine-id")}`, 8),
    pidNamespaceOf("self"),
    shortHash(read("/proc/self/timens_offsets"), 4),
  ].join("_");
  return place;
}
