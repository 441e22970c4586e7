// Calls to the Docker engine. Each has a time limit. A failure becomes a ClusterError with the
// request, the answer and a hint.
import Docker from "dockerode";
import { unlessAborted, withLimit } from "../common/index.js";
import { ClusterError } from "../cluster/index.js";

/** The default time limit of a call. */
export const engineTimeoutMs = 10_000;
/** All nodes start at once, and the engine sets up their networks and ports one after the other. */
export const startLimit = { timeoutMs: 60_000 };

/** Describes the engine's address. docker-modem reads DOCKER_HOST and ignores Docker contexts. */
function engineAddress(): string {
  return process.env["DOCKER_HOST"] ?? "the local Docker socket";
}

/** Creates a client for DOCKER_HOST or the local socket, without sending a request. */
export function connectEngine(): Docker {
  const elsewhere = remoteHost(process.env["DOCKER_HOST"] ?? "");
  if (elsewhere !== null)
    throw new ClusterError(
      `the Docker engine at ${elsewhere} is on another machine`,
      // We also could not check whether the owners of its containers are alive.
      "Minos reaches its containers by ports on 127.0.0.1, so it needs an engine on this machine: unset DOCKER_HOST, or run Minos there",
    );
  try {
    return new Docker();
  } catch (error) {
    throw noEngine(messageOf(error));
  }
}

/** The remote host in a DOCKER_HOST; null for a socket or this machine. */
export function remoteHost(dockerHost: string): string | null {
  const match = /^(?:tcp|https?|ssh):\/\/(?:[^@/]*@)?(\[[^\]]*\]|[^:/]*)/.exec(dockerHost);
  const host = match?.[1] ?? "";
  return ["", "localhost", "127.0.0.1", "[::1]"].includes(host) ? null : host;
}

export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // docker-modem: "(HTTP code 404) no such container - No such container: x "
  const text = error.message.replace(/^\(HTTP code \d+\) .*? - /s, "").trim();
  return text === "" ? ((error as NodeJS.ErrnoException).code ?? error.name) : text;
}

/** Status of the engine's HTTP answer; null when it never answered. */
export function statusOf(error: unknown): number | null {
  const status = (error as { readonly statusCode?: unknown } | null)?.statusCode;
  return typeof status === "number" ? status : null;
}

function noEngine(reason: string): ClusterError {
  return new ClusterError(
    `no Docker engine answers at ${engineAddress()}: ${reason}`,
    "start Docker (on Debian `bash docker/prepare.sh` installs and starts it), join the group that may use its socket, " +
      "or point DOCKER_HOST at an engine; without a compose file, `--on local` needs none",
  );
}

/** The engine answered with an error, or not in time. */
export class EngineError extends ClusterError {
  constructor(
    readonly what: string,
    readonly reason: string,
    /** HTTP status, or null when there was no answer. */
    readonly status: number | null,
    hint: string | null = null,
  ) {
    super(`Docker could not ${what}: ${reason}`, hint);
    this.name = "EngineError";
  }
}

/**
 * Calls the engine. `call` gets a signal that aborts at the time limit or with `signal`.
 * `what` completes the message "Docker could not …".
 */
export async function ask<T>(
  what: string,
  call: (signal: AbortSignal) => Promise<T>,
  {
    timeoutMs = engineTimeoutMs,
    signal = neverAborted,
  }: { readonly timeoutMs?: number; readonly signal?: AbortSignal } = {},
): Promise<T> {
  let limit = neverAborted;
  try {
    return await withLimit(signal, timeoutMs, async (limited) => {
      limit = limited;
      limited.throwIfAborted();
      // docker-modem's own promise may stay open after an abort.
      return unlessAborted(limited, call(limited));
    });
  } catch (error) {
    if (signal.aborted) throw new ClusterError(`stopped while trying to ${what}`);
    if (limit.aborted) throw new EngineError(what, `no answer within ${timeoutMs} ms`, null);
    if (error instanceof ClusterError) throw error;
    throw new EngineError(what, messageOf(error), statusOf(error));
  }
}

export const inspect = (container: Docker.Container, name: string): Promise<Docker.ContainerInspectInfo> =>
  ask(`inspect ${name}`, (abortSignal) => container.inspect({ abortSignal }));

const neverAborted = new AbortController().signal;

export type EngineInfo = Readonly<Awaited<ReturnType<typeof readEngine>>>;

/** An engine that is silent for this long is there, but busy. A missing one refuses at once. */
const busyAfterMs = 5_000;

/** Reads the engine's version and abilities. `tell` gets a line if it is busy. Rejects if none answers in a minute. */
export async function readEngine(docker: Docker, signal: AbortSignal = neverAborted, tell?: (line: string) => void) {
  const options = { ...startLimit, signal };
  const beganMs = performance.now();
  const timer = setTimeout(() => tell?.("the Docker engine is busy; waiting for it for up to a minute"), busyAfterMs);
  try {
    const [version, info] = await Promise.all([
      ask("report its version", () => docker.version(), options),
      ask("describe itself", () => docker.info() as Promise<Record<string, unknown>>, options),
    ]);
    return {
      version: version.Version,
      apiVersion: version.ApiVersion,
      os: version.Os,
      arch: version.Arch,
      cpus: Number(info["NCPU"] ?? 1),
      memoryLimit: info["MemoryLimit"] === true,
      pidsLimit: info["PidsLimit"] === true,
      cpuLimit: info["CpuCfsQuota"] === true,
    };
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    if (performance.now() - beganMs < busyAfterMs) throw noEngine(error.reason);
    const hint = "try again when the machine has less to do, or restart Docker";
    throw new ClusterError(`the Docker engine at ${engineAddress()} is busy or hangs: ${error.reason}`, hint);
  } finally {
    clearTimeout(timer);
  }
}
