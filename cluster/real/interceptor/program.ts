// The executable of the interceptor, the helper process that holds a node's system calls and changes its clocks (see
// contract.ts). This file says where the executable is, which machines can run it, and how to tell its failure from a
// failure of the node. The package contains it, built for each architecture from the C in program/.
import { chmodSync, copyFileSync, rmSync, symlinkSync } from "node:fs";
import { release } from "node:os";
import { join } from "node:path";
import { ClusterError, SystemFailed } from "../../cluster.js";
import { packageInfo } from "../../../common/index.js";
import { isProgram } from "../programs.js";

export const interceptorArchitectures: readonly string[] = ["x64", "arm64"];
/** The exit code of an interceptor that gives up. program/base.h has the same number. */
export const interceptorFailureCode = 125;

export const interceptorProgram = (architecture: string = process.arch): string =>
  join(packageInfo().root, "cluster/real/interceptor/program", `interceptor-${architecture}`);

/**
 * Copies an executable to `path`, where containers and other users can reach it. If the folder is mounted with
 * noexec, the copy cannot run, and a symbolic link replaces it.
 */
export function placeProgram(program: string, path: string): void {
  copyFileSync(program, path);
  chmodSync(path, 0o755);
  if (isProgram(path)) return;

  rmSync(path);
  symlinkSync(program, path);
}

/** Says why a machine cannot run interceptors, or returns null if no reason is known. */
export function whyNoInterceptors(
  platform = process.platform,
  architecture = process.arch,
  kernel = release(),
): string | null {
  if (platform !== "linux") return "only Linux can hold the calls of a process (seccomp), and Minos must run on it too";
  if (!interceptorArchitectures.includes(architecture))
    return `the interceptor runs on x86-64 and arm64, and not on ${architecture}`;

  const [major = 0, minor = 0] = kernel.split(".").map((part) => Number.parseInt(part, 10));
  if (major > 5 || (major === 5 && minor >= 19)) return null;
  return `in Linux ${kernel} any signal ends the wait of a held call; use Linux 5.19 or newer`;
}

/** Says why a machine cannot give nodes clocks of their own, or returns null if no reason is known. */
export const whyNoClocks = (platform = process.platform, architecture = process.arch, kernel = release()) =>
  platform === "linux" && architecture === "x64"
    ? whyNoInterceptors(platform, architecture, kernel)
    : `a node gets its own clock only on Linux on x86-64, and not on ${platform} ${architecture}; use --on simulation`;

const whyNoHolds = (): string | null =>
  process.platform === "linux" && process.arch === "x64"
    ? whyNoInterceptors()
    : `threads can be held only on Linux on x86-64, and not on ${process.platform} ${process.arch}`;

/** For each capability that needs an interceptor: why this machine lacks it, or null if it has it. */
export const unsupportedByInterceptors = () =>
  ({
    "crash-points": whyNoInterceptors(),
    clock: whyNoClocks(),
    "clock-rate": whyNoClocks(),
    "hold-threads": whyNoHolds(),
  }) as const;

/** The last error message in a node's log from its interceptor, or from a shell that could not start it; or null. */
export function complaintIn(logTail: readonly string[]): string | null {
  const complaints = logTail.map((line) => /minos-interceptor: (.+)/.exec(line)?.[1]);
  return complaints.findLast((complaint) => complaint !== undefined) ?? null;
}

/** If the interceptor made the boot fail, returns an error that says so instead of blaming the system. */
export function blameInterceptor(error: ClusterError): ClusterError {
  const complaint = error instanceof SystemFailed ? complaintIn(error.logTail) : null;
  if (complaint === null) return error;
  const hint =
    "the interceptor is the program through which Minos watches a node's system calls; docs/faults.md#crash-points says what it needs";
  return new ClusterError(`the interceptor did not start: ${complaint}`, hint, error.logTail);
}
