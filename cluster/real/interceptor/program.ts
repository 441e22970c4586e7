// The interceptor's program: where it is, where it runs, and how it complains.
import { chmodSync, copyFileSync, rmSync, symlinkSync } from "node:fs";
import { release } from "node:os";
import { join } from "node:path";
import { ClusterError, SystemFailed } from "../../cluster.js";
import { packageInfo } from "../../../common/index.js";
import { isProgram } from "../programs.js";

export const interceptorArchitectures: readonly string[] = ["x64", "arm64"];
export const interceptorFailureCode = 125;

export const interceptorProgram = (architecture: string = process.arch): string =>
  join(packageInfo().root, "cluster/real/interceptor/program", `interceptor-${architecture}`);

/** Containers and other users need a copy. A folder that is mounted with noexec runs none, so that gets a link. */
export function placeProgram(path: string): void {
  copyFileSync(interceptorProgram(), path);
  chmodSync(path, 0o755);
  if (isProgram(path)) return;
  rmSync(path);
  symlinkSync(interceptorProgram(), path);
}

/** Why a machine cannot run interceptors; null if nothing shows that. */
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

/** Why a machine cannot give nodes clocks of their own; null if nothing shows that. */
export const whyNoClocks = (platform = process.platform, architecture = process.arch, kernel = release()) =>
  platform === "linux" && architecture === "x64"
    ? whyNoInterceptors(platform, architecture, kernel)
    : `a node gets its own clock only on Linux on x86-64, and not on ${platform} ${architecture}; use --on simulation`;

/** The abilities that need an interceptor, with what this machine lacks for them. */
export const unsupportedByInterceptors = () =>
  ({ "crash-points": whyNoInterceptors(), clock: whyNoClocks(), "clock-rate": whyNoClocks() }) as const;

/** What an interceptor that gave up has written to its node's log, or a shell that could not start it. */
export const complaintIn = (logTail: readonly string[]): string | null =>
  logTail.flatMap((line) => /minos-interceptor: (.+)/.exec(line)?.[1] ?? []).at(-1) ?? null;

/** A boot that an interceptor has ended is a problem of the machine. Returns any other error unchanged. */
export function blameInterceptor(error: ClusterError): ClusterError {
  const complaint = error instanceof SystemFailed ? complaintIn(error.logTail) : null;
  if (complaint === null) return error;
  const hint = "docs/deep.md#crash-points says what an interceptor needs";
  return new ClusterError(`the interceptor did not start: ${complaint}`, hint, error.logTail);
}
