// Decides, for every backend, what it means when a node ends without Minos having asked for it.
//
// Such an end is a crash, and so a violation, only if nothing else explains it. `judgeEnd` tries these in turn:
// 1. Minos gave the node a reason, such as an injected disk error. The end is expected.
// 2. Minos has measured that the machine caused it, for example by a full disk. The run is unknown.
// 3. Only the node's own log, its signal or its own limit points to the machine. The run is a suspect, because a bug
//    can ask for too much memory, or send its own process a signal.
// 4. The node ends by design, or is a job: a service that does one task, such as a migration, and then exits. The end
//    is expected, or unknown if that is only a guess.
// 5. The interceptor caused it. That is a helper process of Minos, which holds back system calls of the node so that a
//    fault can strike just before them (cluster/real/interceptor/). The run is unknown.
// 6. The node has started with network state that Minos could not reset, such as an old socket at its port. The run is
//    unknown, and a suspect unless the node's last words name such an obstacle.
// 7. The node has given up over an obstacle of its backend, such as a connection that Minos had refused. The run is unknown.
//
// `ExpectedExits` (expected-exits.ts) gathers the evidence.
import { constants } from "node:os";
import type { Cause } from "../checker/index.js";
import type { ClusterEvent } from "./cluster.js";

/** The exit of a node, or the crash of a process inside it. */
export type NodeEnd = Extract<ClusterEvent, { readonly type: "exited" | "panic" }>;

export interface ExitStatus {
  readonly code: number | null;
  readonly signal: string | null;
}

/** Why an exit or a panic need not be a crash, and so makes the run unknown. */
export type UnknownEnd = {
  readonly cause: Cause;
  /** A clause that completes "… because". */
  readonly why: string;
};

/** What Minos knows about the circumstances of an exit or a panic. */
export interface Evidence {
  /** Since the node's last start, Minos has given it a reason to end, such as an injected error. */
  readonly hasReason?: boolean;
  /**
   * Minos has injected errors into disks earlier in the run. A log line about a full disk may then quote such an error,
   * so it is no reason to doubt a crash.
   */
  readonly wereErrorsInjected?: boolean;
  /** What the node has logged in its last seconds. Default: its last line. */
  readonly recentLog?: string;
  /** A failure of the test or the machine earlier in the run, of which this end may be a consequence. */
  readonly failure?: UnknownEnd | undefined;
  /** A clause that says which disk of the node has run out of space or inodes, if one has. */
  readonly fullDisk?: string | undefined;
  /** In the last seconds, the machine had hardly any memory left, and the nodes had not used it up themselves. */
  readonly lackedMemory?: boolean;
  /** The node is in its first start, and other programs of the machine can take the ports that it needs. */
  readonly competesForPorts?: boolean;
  /**
   * Whether a signal has interrupted a system call of the node while the interceptor held that call. The call then
   * fails with EINTR, which it might never do without Minos. Absent if the node's calls cannot fail in this way.
   * `at-exit` means that the call was the node's last one, or that the exit itself ended the call of another thread.
   */
  readonly interruptedCall?: "recently" | "at-exit" | "not-seen" | undefined;
  /** A clause that names network state of an earlier life, which may trip the node (real/network-leftovers.ts). */
  readonly networkLeftovers?: string | undefined;
  /** Says which obstacle of the backend the node's last message names, such as a refused connection. Null if none. */
  readonly obstacleNamedIn?: (message: string) => UnknownEnd | null;
  /** The user has declared that the node ends by design. */
  readonly mayExit?: boolean;
  /** The `restart` of the node's service in a compose file. */
  readonly restartPolicy?: "always" | "on-failure" | undefined;
  /** A fault is active, or has just ended. */
  readonly isDuringFault?: boolean;
  /** The time since the end of the last fault: 0 during one, and Infinity before the first. */
  readonly msSinceFault?: number;
  /** The node gets clients, or declares a port or a health check. Default: true. */
  readonly isDeclaredServer?: boolean;
  /** Whether the node has ever listened on a TCP port. Absent if Minos cannot see its processes. */
  readonly hasListened?: boolean | undefined;
}

/**
 * The meaning of an end. `as` says why it is expected: Minos gave the node a `reason`, the node exits by `design`, or
 * it is a `job` that has finished. With `restarts`, the node expects a supervisor, so Minos starts it again.
 */
export type Judgement =
  | { readonly is: "expected"; readonly as: "reason" | "design" | "job"; readonly restarts?: true }
  | { readonly is: "unknown"; readonly unknown: UnknownEnd; readonly restarts?: true }
  | { readonly is: "violation" };

/** Signals that usually come from outside of the program. The last two enforce limits of the machine. */
const outsideSignals = ["SIGKILL", "SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT", "SIGXCPU", "SIGXFSZ"] as const;
/** Signals that a bug in the program raises. */
const fatalSignals = ["SIGSEGV", "SIGBUS", "SIGILL", "SIGFPE", "SIGABRT", "SIGTRAP", "SIGSYS"] as const;

/** The fatal signal of which a process has died, if any. A shell reports the signal n as the code 128 + n. */
export const fatalSignalOf = ({ code, signal }: ExitStatus): string | undefined =>
  fatalSignals.find((name) => signal === name || code === 128 + constants.signals[name]);

/** A shell, and Docker too, reports the death by a signal as 128 plus the signal's number. Null for any other code. */
export function signalOfExitCode(code: number): string | null {
  if (code <= 128) return null;
  return Object.entries(constants.signals).find(([, number]) => number === code - 128)?.[0] ?? null;
}

// The next four patterns match lines of a node's log. They hint at trouble that Minos may not have observed, such as a
// full disk that it does not watch. Such a hint turns a crash into a suspect, and never excuses it.
const noSpace = /\b(?:ENOSPC|EDQUOT)\b|no space left on device|dis[ck] quota exceeded/i;
const noMemory = /\bENOMEM\b|cannot allocate memory|^fatal error: runtime: out of memory/im;
const handledSignal =
  /\b(?:received|caught|got)\b.{0,30}(?:\bSIG(?:TERM|INT)\b|signal\W+(?:terminated|interrupt|15)\b)/i;
/**
 * Matches the error of an interrupted system call. The log is searched for it too, because the interceptor does not
 * notice an interruption if the signal arrives just as it lets the call go on.
 */
const interrupted = /\bEINTR\b|interrupted system call/i;
/** Matches the error of a `bind` to a port that is taken. */
const addressInUse = /\bEADDRINUSE\b|\bAddrInUse\b|address (?:already )?in use/i;
/** Matches the error of adding an address, a route or a packet rule that is still there. */
const existsAlready = /\bEEXIST\b|file exists|already (?:exists|assigned)/i;
/** The line that the start script logs when a further program of the node (`Launch.companions`) has ended. */
const companionEnd = /^minos: companion \d+ ended with code (\d+)$/;

/**
 * The codes with which runtimes exit after a panic or an uncaught exception. If a node exits with another code, a stack
 * trace in its log is taken for an error that it has caught and logged.
 */
const codesOfPanics: ReadonlySet<number | null> = new Set([1, 2, 101]);

const violation = { is: "violation" } as const;
const unknown = (cause: Cause, why: string) => ({ is: "unknown", unknown: { cause, why } }) as const;
const unexplained = (why: string) => unknown("unexplained-end", why);

/** Judges an end that Minos did not ask for. */
export function judgeEnd(end: NodeEnd, evidence: Evidence): Judgement {
  if (evidence.hasReason === true) return { is: "expected", as: "reason" };
  return (
    byMachine(end, evidence) ??
    byUnconfirmedHint(end, evidence) ??
    byDesign(end, evidence) ??
    byInterceptor(end, evidence) ??
    byLeftovers(end, evidence) ??
    byObstacle(end, evidence) ??
    violation
  );
}

/**
 * Returns the text that is searched for the cause of an end: the line of the panic, and the node's last output. Earlier
 * output is left out, because an error that the node has survived, such as a warning at its start, explains nothing.
 */
const lastOutputOf = (end: NodeEnd, { recentLog }: Evidence): string =>
  (end.type === "panic" ? [end.line, recentLog] : [end.panic?.line, recentLog ?? end.logTail.at(-1)]).join("\n");

/** Judges an end that the machine or someone outside of Minos is known to have caused. Returns null for any other end. */
function byMachine(end: NodeEnd, evidence: Evidence): Judgement | null {
  const { failure, fullDisk, lackedMemory, competesForPorts } = evidence;
  const exit = end.type === "exited" ? end : undefined;
  const wasKilled = exit !== undefined && (exit.outside === "out-of-memory" || statusOf(exit).signal === "SIGKILL");

  if (fullDisk !== undefined) return unknown("disk-full", fullDisk);
  if (lackedMemory === true && (wasKilled || noMemory.test(lastOutputOf(end, evidence))))
    return unknown("out-of-memory", "the machine had run out of memory");
  if (failure !== undefined) return { is: "unknown", unknown: failure };
  if (exit === undefined) return null;

  if (exit.outside === "signal")
    return unknown("killed-from-outside", "its container was stopped by someone else than Minos");

  // A port may be taken only for a moment, as by an outgoing connection, and Minos cannot measure that afterwards. So
  // this is the one case in which the node's word counts, and only if that error is the very one that has ended it.
  const isPortTaken = addressInUse.test(exit.lastWords?.line ?? "") && fatalSignalOf(exit) === undefined;
  return competesForPorts === true && isPortTaken ? unknown("test-failed", "a port that it needs was taken") : null;
}

/** Judges an end that looks like the machine's doing, although Minos has not measured that. Returns null for any other. */
function byUnconfirmedHint(end: NodeEnd, evidence: Evidence): Judgement | null {
  const output = lastOutputOf(end, evidence);

  if (evidence.wereErrorsInjected !== true && noSpace.test(output))
    return unexplained("its log speaks of a full disk, although Minos has seen none");
  if (end.type === "exited" && end.outside === "out-of-memory")
    return unexplained("the kernel killed one of its processes for lack of memory, probably at the node's own limit");
  if (noMemory.test(output))
    return unexplained("its log speaks of a lack of memory, although Minos has seen none on the machine");
  if (end.type === "panic") return null;

  const { code, signal } = statusOf(end);
  if (outsideSignals.some((outsideSignal) => outsideSignal === signal))
    return unexplained(`it got ${signal}, which Minos did not send, and Minos cannot see who did`);
  const isStopped = code === 0 && handledSignal.test(end.logTail.join("\n"));
  return isStopped ? unexplained("its log speaks of a stop signal that Minos did not send") : null;
}

/** Judges an end that is, or may be, part of the node's design. Returns null for any other end. */
function byDesign(end: NodeEnd, evidence: Evidence): Judgement | null {
  if (end.type === "panic") return byDesignOfProcess(end, evidence);

  const { mayExit, restartPolicy, isDuringFault, isDeclaredServer = true, hasListened } = evidence;
  const { code, signal } = statusOf(end);
  const panic = codesOfPanics.has(code) || end.panic?.isCertain === true ? end.panic : undefined;
  if (signal !== null) return null;

  // An uncaught exception or a panic is a normal way to give up, unless the runtime has raised it over a mistake.
  if (mayExit === true && panic?.cause !== "mistake") return { is: "expected", as: "design", restarts: true };
  if (panic !== undefined && panic.cause !== "lost-connection") return null;

  if (code === 0 && hasListened === false && !isDeclaredServer)
    return { is: "expected", as: "job", ...(restartPolicy === "always" && { restarts: true }) };

  const wouldDockerRestart = restartPolicy === "always" || (restartPolicy === "on-failure" && code !== 0);
  if (isDuringFault === true && wouldDockerRestart)
    return { ...unknown("may-exit-by-design", "it has a restart policy, and ended during a fault"), restarts: true };

  // A node that exits with code 0, and is not known to be a server, may be a job that the user has not declared.
  const isServer = hasListened ?? isDeclaredServer;
  if (code !== 0 || isServer) return null;
  return unknown("may-be-a-job", "it was never seen to listen on a port, so it may be a job");
}

/** Does the same as `byDesign` for a process inside the node, whose supervisor takes the place of a restart policy. */
function byDesignOfProcess(end: Extract<NodeEnd, { type: "panic" }>, evidence: Evidence): Judgement | null {
  const { process, cause, doubt } = end;
  const isDeclaredLine = process === undefined && cause === undefined;
  const isBySignal = process !== undefined && fatalSignalOf(process) !== undefined;

  const mayHaveGivenUp = !isDeclaredLine && !isBySignal && cause !== "mistake";
  const mayGiveUp = evidence.mayExit === true || (evidence.isDuringFault === true && cause !== "error");
  if (mayHaveGivenUp && mayGiveUp) return { is: "expected", as: "design" };

  return doubt === undefined ? null : unknown("may-be-caught", doubt);
}

/** Judges an end that may follow from a system call that the interceptor made fail. Returns null for any other end. */
function byInterceptor(end: NodeEnd, evidence: Evidence): Judgement | null {
  const { interruptedCall } = evidence;
  if (interruptedCall === undefined) return null;

  // A call that was interrupted at the exit may explain the exit. It cannot explain a panic, which the node had logged
  // before that.
  const isLastCall = interruptedCall === "at-exit" && end.type === "exited" && end.panic === undefined;
  if (interruptedCall === "recently" || isLastCall)
    return unknown("call-interrupted", "a signal had interrupted a call of it that waited for the interceptor");

  if (!interrupted.test(lastOutputOf(end, evidence))) return null;
  return unexplained("its log speaks of an interrupted call, which the interceptor may have caused without noticing");
}

/** Judges an end that may follow from network state of the node's earlier life. Returns null if there is none. */
function byLeftovers(end: NodeEnd, evidence: Evidence): Judgement | null {
  const { networkLeftovers } = evidence;
  if (networkLeftovers === undefined) return null;

  // A recovery runs before the node listens again, so an old socket is still there whenever a bug of the recovery strikes.
  const output = lastOutputOf(end, evidence);
  const hasMetLeftover = addressInUse.test(output) || existsAlready.test(output);
  return hasMetLeftover ? unknown("state-not-reset", networkLeftovers) : unexplained(networkLeftovers);
}

/**
 * Judges an end whose own message names an obstacle of its backend. Returns null for any other end. A node may
 * complain of such an obstacle all the time, so an earlier line explains nothing, and no obstacle explains a mistake.
 */
function byObstacle(end: NodeEnd, { obstacleNamedIn }: Evidence): Judgement | null {
  const status = end.type === "panic" ? end.process : statusOf(end);
  const panic = end.type === "panic" ? end : end.panic;
  if (panic?.cause === "mistake" || (status !== undefined && fatalSignalOf(status) !== undefined)) return null;

  const lastLine = end.type === "panic" ? end.line : (end.panic?.line ?? end.logTail.at(-1) ?? "");
  const message = (end.lastWords?.lines ?? [lastLine]).join("\n");
  const obstacle = obstacleNamedIn?.(message) ?? null;
  return obstacle === null ? null : unknown(obstacle.cause, obstacle.why);
}

/**
 * Returns how the node's program really ended. The reported status can hide that in two ways. A shell or an init
 * process reports the signal n as the code 128 + n. And when a companion ends, the start script kills the whole node,
 * so the code that matters is the companion's, which the script has logged.
 */
function statusOf(end: Extract<NodeEnd, { type: "exited" }>): Pick<typeof end, "code" | "signal"> {
  const companion = end.logTail.map((line) => companionEnd.exec(line)?.[1]).find((code) => code !== undefined);
  const wasKilled = end.signal === "SIGKILL" || end.code === 128 + constants.signals.SIGKILL;
  const isByCompanion = companion !== undefined && wasKilled;
  const code = isByCompanion ? Number(companion) : end.code;

  const signal = [...outsideSignals, ...fatalSignals].find((name) => code === 128 + constants.signals[name]);
  if (signal !== undefined) return { code: null, signal };
  return { code, signal: isByCompanion ? null : end.signal };
}
