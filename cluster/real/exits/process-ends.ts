// Decides what the end of a process inside a node proves. The exit status is the evidence, and a panic in the log is a
// lead that can explain it:
//
//   status                           with a panic that fits it     without one
//   a fatal signal                   crash                         crash
//   an error code, of a server       crash                         crash
//   an error code, of a worker       crash                         a warning, and doubtful if it keeps failing
//   an error code, of a command      a warning                     nothing
//   code 0, or a stop signal         nothing                       nothing
//   unseen                           doubtful                      nothing
//
// An error code alone proves little, because `grep` answers with one, and so does a backend of PostgreSQL whose client has
// gone. `judgeEnd` (cluster/crashes.ts) then looks for an excuse, as for any end.
import { fatalSignalOf } from "../../crashes.js";
import { wrapperName } from "../node-programs.js";
import { codeOfRustPanic, mayBeCaughtAtTopLevel, type LoggedPanic } from "../panics.js";
import type { FailedProcess } from "./process-tree.js";

/** The end of a process, with its place in the node. Code and signal are both null if Minos could not see them. */
export interface ProcessEnd extends Omit<FailedProcess, "pid" | "parentPid" | "processorWaitMs"> {
  /** The process listened on a port, and did not inherit that from its parent. */
  readonly isServer: boolean;
  /** For how long Minos' own faults (cluster/fault-times.ts) and a busy machine may have held up the process. */
  readonly heldUpMs: number;
  /** For how much longer it may have waited for a processor, if Minos could not measure that (unseen-waits.ts). */
  readonly maxUnseenWaitMs?: number;
  /** Whether the node had not been ready yet, was ready, or was being stopped by Minos. */
  readonly stage: "starting" | "running" | "stopping";
}

/** A panic, with the time at which Minos read it. */
export type Lead = LoggedPanic & { readonly atMs: number; readonly lines: readonly string[] };

/** What an end proves. A `doubt` is a clause that says why the end need not be a crash. */
export type Proof = "nothing" | "warning" | "crash" | { readonly doubt: string };

/** A process that ends later than this after a message has not ended because of it. */
export const maxDyingMs = 10_000;
/** The same limit for a worker and a panic that may have been caught. Workers often end for reasons of their own. */
const maxDyingOfWorkerMs = 2_000;
/** Python ends at once after an exception that nobody has caught. */
const maxDyingOfScriptMs = 500;
/** A process that lives shorter, apart from the time for which it was held up, is taken for a command, and not for a worker. */
const minLifeOfWorkerMs = 1_000;

export const unseenStatus = { doubt: "Minos cannot see how the processes inside this node end" } as const;

const starvedCommand = {
  doubt: "it may be a short command that a busy machine has held up, which Minos can measure only as root",
} as const;

const isUnseen = ({ code, signal }: ProcessEnd): boolean => code === null && signal === null;

/** Whether the process has existed for longer than a mere command does if nothing holds it up. */
export const isLongLived = ({ startedMs, endedMs }: ProcessEnd): boolean => endedMs - startedMs >= minLifeOfWorkerMs;

/** The part of a life that neither a fault nor a busy machine explains. */
const ownLifeMsOf = ({ startedMs, endedMs, heldUpMs }: ProcessEnd): number => endedMs - startedMs - heldUpMs;

const livedLikeWorker = (end: ProcessEnd): boolean => ownLifeMsOf(end) >= minLifeOfWorkerMs;

/** A supervisor keeps a worker running with pauses that are shorter than its lives. A poll waits for longer. */
const wasRestarted = (end: ProcessEnd): boolean => end.restartedAfterMs < ownLifeMsOf(end);

/**
 * Whether a program has reported an error of its own. The codes from 124 to 254 stand for time-outs, handled signals and
 * private messages to a supervisor: a JVM answers SIGTERM with 143, and Celery recycles a worker with 155.
 */
function hasErrorCode({ code, program }: ProcessEnd): boolean {
  if (code === null || code === 0 || wrapperName.test(program)) return false;
  return code < 124 || code === 255;
}

/** Whether the status leaves open that the process has crashed. Only such ends are given to the other functions here. */
export function mayBeCrash(end: ProcessEnd): boolean {
  return fatalSignalOf(end) !== undefined || hasErrorCode(end) || isUnseen(end);
}

/** Whether the process can have ended with this panic. All processes share one log, which does not name the writer. */
export function fits(lead: Lead, end: ProcessEnd): boolean {
  const dyingMs =
    end.isServer || lead.handling === "uncaught" || end.code === codeOfRustPanic ? maxDyingMs : maxDyingOfWorkerMs;
  if (lead.atMs < end.startedMs || end.endedMs - lead.atMs >= dyingMs) return false;
  if (lead.kind === "recovered" || lead.kind === "report") return false;

  const signal = fatalSignalOf(end);
  if (signal !== undefined) return lead.kind !== "catchable" || (signal === "SIGABRT" && lead.runtime === undefined);

  // The program's name is left as the only evidence if its file shows no runtime.
  if (lead.runtime !== undefined) return lead.runtime.test(end.runtime ?? end.program);
  return end.isServer || isUnseen(end) || lead.code === undefined || lead.code === end.code;
}

/** Weighs an end, together with the last panic that fits it. */
export function weigh(end: ProcessEnd, lead: Lead | undefined): Proof {
  if (lead?.kind === "sanitizer") return "crash";
  if (fatalSignalOf(end) !== undefined) return weighSignal(end, lead);

  // A program may end with any code or exception when it is told to stop.
  if (end.stage === "stopping" && lead?.kind !== "fatal" && lead?.code !== end.code) return "nothing";

  if (lead === undefined || lead.cause === "lost-connection") return weighBareCode(end);
  if (isUnseen(end)) return end.isServer || lead.handling !== "caught" ? unseenStatus : "nothing";
  return weighCodeWithPanic(end, lead);
}

function weighSignal({ abortedBy }: ProcessEnd, lead: Lead | undefined): Proof {
  if (abortedBy === "other") return "warning";
  if (abortedBy === "unknown" && lead === undefined)
    return { doubt: "its supervisor may have sent that signal, which Minos can see only as root" };
  return "crash";
}

function weighBareCode(end: ProcessEnd): Proof {
  if (isUnseen(end) || end.stage !== "running" || !isLongLived(end)) return "nothing";
  if (end.isServer) return "crash";
  if (!livedLikeWorker(end)) return "nothing";
  return wasRestarted(end) ? { doubt: "it has logged no panic, although it fails again and again" } : "warning";
}

function weighCodeWithPanic(end: ProcessEnd, lead: Lead): Proof {
  const hasCodeOfPanic = lead.code === end.code;
  // Rust prints the same text for a caught panic, but hardly anything else exits with its code.
  const isUncaught = lead.handling === "uncaught" || end.code === codeOfRustPanic;
  if (end.isServer || (hasCodeOfPanic && isUncaught)) return "crash";

  const ofAnother = { doubt: "another process may have logged that panic, and survived it" };
  if (livedLikeWorker(end) || wasRestarted(end)) {
    const mayBeOfAnother = mayBeCaughtAtTopLevel(lead.lines) && end.endedMs - lead.atMs > maxDyingOfScriptMs;
    if ((!hasCodeOfPanic && !isUncaught) || mayBeOfAnother) return ofAnother;

    const withLongestWait = { ...end, heldUpMs: end.heldUpMs + (end.maxUnseenWaitMs ?? 0) };
    return livedLikeWorker(withLongestWait) || wasRestarted(withLongestWait) ? "crash" : starvedCommand;
  }

  // A command such as a probe may answer "no" with an exception.
  if (!isUncaught) return "nothing";
  return lead.cause === "mistake" && lead.runtime !== undefined ? ofAnother : "warning";
}

/**
 * Whether the end may be a normal step of the node's start. A start script runs commands and temporary servers, and some
 * programs try an instruction to learn whether the processor has it. An uncaught mistake is never such a step.
 */
export function mayBePartOfStart(end: ProcessEnd, lead: Lead | undefined): boolean {
  if (end.stage !== "starting") return false;

  const signal = fatalSignalOf(end);
  if (signal !== undefined) return signal === "SIGILL";
  if (lead?.kind !== "catchable") return false;
  return lead.handling !== "uncaught" || (!end.isServer && lead.cause !== "mistake");
}
