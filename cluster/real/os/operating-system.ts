// What a local cluster needs to know from the operating system. `proc.ts` reads it from Linux's
// /proc, and `portable.ts` asks ps and lsof.
import { messageOf } from "../../../common/index.js";
import type { Address } from "../../names.js";

export interface ProcessFacts {
  readonly pid: number;
  /** The pid of the parent. */
  readonly parent: number;
  readonly state: "running" | "paused" | "exited";
  /** When the process began, as a number whose unit depends on the system. It tells processes with one pid apart. */
  readonly startTime: string;
  readonly cpuTimeMs: number;
  readonly residentBytes: number;
}

/** A view of the machine's processes. Every fact in it was read after the table was asked for. */
export interface ProcessTable {
  pids(): readonly number[];
  /** The pid that the kernel has given out last, to a process or a thread. Null or absent if it does not tell. */
  newestPid?(): number | null;
  /** Null when there is no such process. */
  factsOf(pid: number): ProcessFacts | null;
  /** The program and its arguments, joined by spaces. The environment may follow. */
  commandOf(pid: number): string;
  /**
   * The `NAME=value` entries with which the process started. On macOS, the list also has the words of its command. For
   * a process of another user, it has no entries.
   */
  environmentOf(pid: number): readonly string[];
  /** The hard limit of resident memory in bytes; null if there is none, or it cannot be read. */
  residentLimitOf(pid: number): bigint | null;
}

export interface OpenSocket {
  /** Whether the process has this socket open. */
  isHeldBy(pid: number): boolean;
}

/** A TCP connection between two IPv4 addresses of this machine. */
export interface TcpConnection {
  readonly from: Address;
  readonly to: Address;
}

export interface PortRange {
  readonly from: number;
  /** Inclusive. */
  readonly to: number;
}

/** A method throws if it cannot get its answer, because an empty answer would suggest that a node is gone. */
export interface OperatingSystem {
  /**
   * A table that has at least the given processes, if they exist. Without `pids`, it has all processes of all users.
   */
  processes(pids?: readonly number[]): Promise<ProcessTable>;
  /** Like `processes`, but blocks the event loop. Never call it while clients run, because it would delay them. */
  processesSync(pids?: readonly number[]): ProcessTable;
  /** The sockets that listen at these TCP ports, on loopback or on all addresses. */
  listeners(ports: readonly number[]): Promise<readonly OpenSocket[]>;
  /** For each connection, the socket of the side that opened it (`from`), or null if that socket is closed. */
  diallers(connections: readonly TcpConnection[]): Promise<readonly (OpenSocket | null)[]>;
  /**
   * Returns `pids` without the processes that trace another of them (ptrace). A pause must leave such a tracer running,
   * because a traced process can stop only with its tracer's help.
   */
  withoutTracers(pids: readonly number[]): readonly number[];
  /** A range that contains all ports that the kernel gives to outgoing connections. */
  ephemeralPorts(): PortRange;
  /** A text that identifies the current boot of the machine. */
  bootId(): string;
}

/** Wraps `os`, so that its first failure is also passed to `report` as a message for the user. */
export function reportingFailure(os: OperatingSystem, report: (message: string) => void): OperatingSystem {
  let isReported = false;
  const fail = (error: unknown): never => {
    if (!isReported) report(`Minos cannot watch its nodes, because ${messageOf(error)}`);
    isReported = true;
    throw error;
  };

  return {
    ...os,
    processes: (pids) => os.processes(pids).catch(fail),
    listeners: (ports) => os.listeners(ports).catch(fail),
    diallers: (connections) => os.diallers(connections).catch(fail),
  };
}

/**
 * Sends a signal, and ignores a process that is gone or belongs to another user. Pids are reused, so the caller should
 * have identified the process just before.
 */
export function sendSignal({ pid }: Pick<ProcessFacts, "pid">, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The next poll shows whether the signal had its effect.
  }
}
