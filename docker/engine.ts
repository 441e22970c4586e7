// Connects to the Docker engine, and wraps each call to it. A busy engine may never answer, so every call has a time
// limit. A failure becomes a ClusterError that says what Minos tried and what the engine answered.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import Docker from "dockerode";
import { unlessAborted, withLimit } from "../common/index.js";
import { ClusterError } from "../cluster/index.js";

/** The default time limit of a call. */
export const engineTimeoutMs = 10_000;
/**
 * The time limit for starting a container. It is long, because Minos starts all nodes at once, the engine sets them up
 * one by one, and so the last must wait for all others.
 */
export const startTimeout = { timeoutMs: 60_000 };

/** Describes the engine's address for a message. The Docker client reads DOCKER_HOST, and ignores Docker contexts. */
function engineAddress(): string {
  return process.env["DOCKER_HOST"] ?? "the local Docker socket";
}

/**
 * The variables that lead the program `docker` to the engine of `connectEngine`. That client ignores Docker contexts,
 * and prefers Docker Desktop's socket in the user's home to the machine's.
 */
export function engineVariables(): { readonly DOCKER_CONTEXT: string; readonly DOCKER_HOST: string | undefined } {
  const desktopSocket = join(homedir(), ".docker", "run", "docker.sock");
  const desktopHost = process.platform !== "win32" && existsSync(desktopSocket) ? `unix://${desktopSocket}` : undefined;
  return { DOCKER_CONTEXT: "default", DOCKER_HOST: process.env["DOCKER_HOST"] || desktopHost };
}

/** Creates a client for DOCKER_HOST or the local socket, without sending a request. */
export function connectEngine(): Docker {
  const host = remoteHost(process.env["DOCKER_HOST"] ?? "");
  if (host !== null)
    throw new ClusterError(
      `the Docker engine at ${host} is on another machine`,
      // The hint gives one reason. Another is that `minos clean` could not tell whether the Minos processes that have
      // created containers in a remote engine are still alive.
      "Minos reaches its containers by ports on 127.0.0.1, so it needs an engine on this machine: unset DOCKER_HOST, or run Minos there",
    );

  try {
    return new Docker();
  } catch (error) {
    throw noEngineError(messageOf(error));
  }
}

/** Matches the start of a URL such as `ssh://user@host:22`. The group is the host. */
const urlHost = /^(?:tcp|https?|ssh):\/\/(?:[^@/]*@)?(\[[^\]]*\]|[^:/]*)/;

/** Returns the remote host in a value of DOCKER_HOST, or null for a socket or this machine. */
export function remoteHost(dockerHost: string): string | null {
  const match = urlHost.exec(dockerHost);
  const host = match?.[1] ?? "";
  return ["", "localhost", "127.0.0.1", "[::1]"].includes(host) ? null : host;
}

/** Returns the message of an error, without the prefix that the Docker client adds. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // docker-modem, the HTTP layer of dockerode, writes "(HTTP code 404) no such container - No such container: x ".
  const text = error.message.replace(/^\(HTTP code \d+\) .*? - /s, "").trim();
  return text === "" ? ((error as NodeJS.ErrnoException).code ?? error.name) : text;
}

/** Returns the HTTP status of the engine's answer, or null if it never answered. */
export function statusOf(error: unknown): number | null {
  const status = (error as { readonly statusCode?: unknown } | null)?.statusCode;
  return typeof status === "number" ? status : null;
}

function noEngineError(reason: string): ClusterError {
  return new ClusterError(
    `no Docker engine answers at ${engineAddress()}: ${reason}`,
    "start Docker, and check that your user may use its socket, or point DOCKER_HOST at an engine; " +
      "on Debian, `bash docker/prepare.sh` installs and starts Docker; without a compose file, `--on local` needs no Docker",
  );
}

/** The engine answered with an error, or not in time. */
export class EngineError extends ClusterError {
  constructor(
    readonly action: string,
    readonly reason: string,
    /** HTTP status, or null when there was no answer. */
    readonly status: number | null,
    hint: string | null = null,
  ) {
    super(`Docker could not ${action}: ${reason}`, hint);
    this.name = "EngineError";
  }
}

/**
 * Calls the engine. `call` gets a signal that aborts at the time limit or with `signal`.
 * `action`, such as "start n1", completes the message "Docker could not …". Rejects with EngineError if the engine
 * fails or is too slow.
 */
export async function callEngine<T>(
  action: string,
  call: (signal: AbortSignal) => Promise<T>,
  {
    timeoutMs = engineTimeoutMs,
    signal = neverAborted,
  }: { readonly timeoutMs?: number; readonly signal?: AbortSignal } = {},
): Promise<T> {
  // The signal that `call` got. The `catch` below tells by it whether the time limit has passed.
  let limitedSignal = neverAborted;
  try {
    return await withLimit(signal, timeoutMs, async (limited) => {
      limitedSignal = limited;
      limited.throwIfAborted();
      // The Docker client's promise may never settle after an abort, so the abort itself ends the wait.
      return unlessAborted(limited, call(limited));
    });
  } catch (error) {
    if (signal.aborted) throw new ClusterError(`Minos was stopped while trying to ${action}`);
    if (limitedSignal.aborted) throw new EngineError(action, `no answer within ${timeoutMs} ms`, null);
    if (error instanceof ClusterError) throw error;
    throw new EngineError(action, messageOf(error), statusOf(error));
  }
}

export const inspectContainer = (container: Docker.Container, name: string): Promise<Docker.ContainerInspectInfo> =>
  callEngine(`inspect ${name}`, (abortSignal) => container.inspect({ abortSignal }));

const neverAborted = new AbortController().signal;

export interface EngineInfo {
  readonly version: string;
  readonly apiVersion: string;
  readonly os: string;
  readonly arch: string;
  readonly cpus: number;
  /** Whether the engine can limit a container's memory. */
  readonly memoryLimit: boolean;
  /** Whether the engine can limit a container's number of processes. */
  readonly pidsLimit: boolean;
  /** Whether the engine can limit a container's CPU time. */
  readonly cpuLimit: boolean;
}

/** An engine that has neither answered nor refused after this time is busy. A missing engine refuses at once. */
const busyAfterMs = 5_000;

/**
 * Reads the engine's version and abilities. `onProgress` gets a line for the user if the engine is busy.
 * Rejects with ClusterError if there is no engine, or no answer within a minute.
 */
export async function readEngine(
  docker: Docker,
  signal: AbortSignal = neverAborted,
  onProgress?: (line: string) => void,
): Promise<EngineInfo> {
  const options = { ...startTimeout, signal };
  const beganMs = performance.now();
  const timer = setTimeout(
    () => onProgress?.("the Docker engine is busy; waiting for it for up to a minute"),
    busyAfterMs,
  );

  try {
    const [version, info] = await Promise.all([
      callEngine("report its version", () => docker.version(), options),
      callEngine("describe itself", () => docker.info() as Promise<Record<string, unknown>>, options),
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
    if (performance.now() - beganMs < busyAfterMs) throw noEngineError(error.reason);
    const hint = "try again when the machine has less to do, or restart Docker";
    throw new ClusterError(`the Docker engine at ${engineAddress()} is busy or hangs: ${error.reason}`, hint);
  } finally {
    clearTimeout(timer);
  }
}
