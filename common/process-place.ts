// A pid names a process only on one machine and in one PID namespace. Whatever is stored with a pid also has its place.
import { createHash } from "node:crypto";
import { readFileSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";

/** Reads a file that only Linux has. */
function orEmpty(read: () => string): string {
  try {
    return process.platform === "linux" ? read() : "";
  } catch {
    return "";
  }
}

const shortHash = (text: string, length: number): string =>
  createHash("sha256").update(text).digest("hex").slice(0, length);

/** The number of a process's PID namespace. Empty if it is hidden, or if the system has no namespaces. */
export const pidNamespaceOf = (pid: number | "self"): string =>
  orEmpty(() => readlinkSync(`/proc/${pid}/ns/pid`)).replaceAll(/\D/g, "");

let place: string | undefined;

/**
 * The place of this process, as `MACHINE_NAMESPACE_CLOCK`, which fits into a file's name. It outlasts a boot.
 * The last part is there because a time namespace shifts the start times of all processes.
 */
export function placeOfProcess(): string {
  const read = (path: string): string => orEmpty(() => readFileSync(path, "utf8"));
  return (place ??= [
    shortHash(`${hostname()} ${read("/etc/machine-id")}`, 8),
    pidNamespaceOf("self"),
    shortHash(read("/proc/self/timens_offsets"), 4),
  ].join("_"));
}
