// Keeps the ends of nodes that come during the boot, when no history records them yet.
//
// A race in a first start may kill one cluster in ten, and a supervisor or a restart policy may hide even that. So such an
// end makes its run a suspect, whether the boot succeeds or not:
//
//   the boot succeeds   a mistake or a fatal signal is the first event of the history
//   the boot fails      the error is an `EndedAtBoot`, unless the machine was seen to have failed
//
// An exit code or an exception alone is ordinary in a boot that succeeds, because programs wait for each other that way.
import { ownerOf } from "../../checker/index.js";
import { EndedAtBoot, fatalSignalOf, showsMistake, SystemFailed } from "../../cluster/index.js";
import type { ClusterEvent, NodeEnd } from "../../cluster/index.js";
import { describeProcessEnd } from "../../history/index.js";

type Crash = Extract<NodeEnd, { type: "panic" }>;

/** A node may crash again and again until the boot gives up, so only the first crashes are kept. */
const maxCrashes = 10;

/** Some programs try an instruction in each start. Where Minos sees no exit statuses, only such a line tells of that. */
const illegalInstruction = /Illegal instruction|\bSIGILL\b|\bsignal 4\b/;

const duringBoot = { cause: "unexplained-end", why: "it happened while the cluster booted" } as const;

export class BootEnds {
  readonly #crashes: Crash[] = [];
  /** The first node that has exited as a whole, without a request. */
  #exit: Extract<NodeEnd, { type: "exited" }> | undefined;
  /** A clause that says how the machine or the test has failed, if it has. */
  #excuse: string | undefined;

  /** Takes an event that has been judged. */
  see(event: ClusterEvent): void {
    if (event.type === "notice" && event.cause !== undefined) this.#excuse ??= event.detail;
    if (event.type !== "panic" && (event.type !== "exited" || event.expected)) return;

    if (event.unknown !== undefined && ownerOf({ code: "infrastructure", ...event.unknown }) !== "system") {
      this.#excuse ??= event.unknown.why;
      return;
    }

    if (event.type === "exited") this.#exit ??= event;
    const crash = crashIn(event);
    if (crash !== null && this.#crashes.length < maxCrashes) this.#crashes.push({ ...crash, unknown: duringBoot });
  }

  /** The events with which the history of a successful boot begins. */
  get crashes(): readonly Crash[] {
    return this.#crashes;
  }

  /** Returns the error of a failed boot, with the class that the evidence gives it. */
  explain(error: unknown): unknown {
    if (error instanceof EndedAtBoot && this.#excuse !== undefined)
      return new SystemFailed(`${error.message}, and ${this.#excuse}`, error.hint, error.logTail);

    // The subclasses of `SystemFailed` already say who is to blame.
    const isUnexplained = error instanceof SystemFailed && error.constructor === SystemFailed;
    const end = this.#crashes[0] ?? this.#exit;
    if (!isUnexplained || end === undefined || this.#excuse !== undefined) return error;

    const subject = end.type === "panic" ? `a process of ${end.node}` : end.node;
    const lastLines = end.lastWords?.lines ?? (end.type === "panic" ? [end.line] : end.logTail);
    return new EndedAtBoot(`${subject} ended while it booted, and then ${error.message}`, error.hint, lastLines);
  }
}

/** The end as the crash of a process, if a mistake, a fatal signal or an unmeasured shortage has caused it. Otherwise null. */
function crashIn(end: NodeEnd): Crash | null {
  if (end.type === "panic") {
    if (end.process === undefined && illegalInstruction.test(end.line)) return null;

    const isBySignal = end.process !== undefined && fatalSignalOf(end.process) !== undefined;
    // A line that matches a crash pattern of the system has no `cause`.
    const isMistake = end.cause === undefined ? showsMistake(end.line) : end.cause === "mistake";
    // No program waits for another one by running out of memory or space.
    const blamesMachine = end.unknown?.cause === "unexplained-end";
    return isBySignal || isMistake || blamesMachine ? end : null;
  }

  const { node, code, signal, panic, lastWords } = end;
  if (fatalSignalOf(end) === undefined && panic?.cause !== "mistake") return null;

  const process = { program: node, code, signal };
  const line = panic?.line ?? describeProcessEnd(process);
  return { type: "panic", node, process, line, ...(lastWords && { lastWords }) };
}
