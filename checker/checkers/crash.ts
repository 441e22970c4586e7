// Reports each node that ended although no fault asked for it.
//
// Whether such an end is the node's own doing was decided during the run, by cluster/crashes.ts, and the event holds
// the answer. An end that something else may have caused, such as a full disk, has a `detail.unknown`,
// and makes the verdict unknown. Any other is a violation of the class "crash". caught-panics.ts judges the panics that
// ended no process. In a run that is faster than normal, an end that a delay may explain is unknown too (../speed.ts).
import { crashSiteIn, isChatter, kindOfCrash, lastWordsIn } from "../../common/index.js";
import {
  describeProcessEnd,
  runnerEvents,
  speedIn,
  type History,
  type HistoryEvent,
  type NodeDetails,
  type NodeEvent,
  type OutsideCause,
} from "../../history/index.js";
import { seconds } from "../explain/moments.js";
import { unknownReason, type Cause } from "../common/causes.js";
import { startOfPhase } from "../common/events.js";
import { causeOfExcuse } from "../common/excuses.js";
import { firstOfEach } from "../common/values.js";
import {
  resultOf,
  systemViolation,
  withWarnings,
  type CheckerResult,
  type UnknownReason,
  type Violation,
} from "../common/verdict.js";
import { needsNormalSpeed } from "../speed.js";
import { hangsAfterPanics, hasServed, panicLagNs, warnOfCaughtPanics } from "./caught-panics.js";

/** The two ways in which a node ends. One crash may be recorded as both. */
type NodeEnd = NodeEvent<"exited" | "panic">;

function isUnexpectedEnd(event: NodeEvent): event is NodeEnd {
  return !event.expected && (event.what === "exited" || event.what === "panic");
}

/** Whether the event is an end for which only the node is to blame. */
export const isCrash = (event: NodeEvent): boolean => isUnexpectedEnd(event) && event.detail.unknown === undefined;

export function checkCrashes(history: History): CheckerResult {
  const events = history.others;
  const speed = speedIn(events);
  const violations: Violation[] = [];
  // One reason for each node and cause is enough.
  const reasons = new Map<string, UnknownReason>();

  for (const event of events) {
    if (event.type !== "node" || !isUnexpectedEnd(event)) continue;
    if (event.detail.unknown === undefined) {
      const violation = crashViolation(event, history);
      if (speed === undefined || !mayHaveTimedOut(event, history)) violations.push(violation);
      else if (!reasons.has(event.node)) reasons.set(event.node, needsNormalSpeed(speed, violation));
      continue;
    }

    const outsideCause = withKnownCause(event.detail.unknown);
    const id = `${event.node} ${outsideCause.cause}`;
    if (!reasons.has(id)) reasons.set(id, doubtfulEndReason(event, outsideCause));
  }

  const result = resultOf("crash", violations, undefined, [...reasons.values(), ...hangsAfterPanics(history)]);
  if (violations.length > 0) return result;
  return withWarnings(result, [
    ...warnOfCaughtPanics(history),
    ...warnOfFailedProcesses(events),
    ...warnOfReplacedServers(events),
  ]);
}

/** A message that is older than this at an exit may have nothing to do with it, and the violation says so. */
const maxFreshMs = 1_000;

function crashViolation(event: NodeEnd, history: History): Violation {
  const { node, what, time } = event;
  const logLine = logLineOf(event);

  let message: string;
  if (what === "exited") {
    const ageMs = event.detail.last_words?.ms_ago ?? 0;
    const intro = ageMs > maxFreshMs ? `Its last message is ${seconds(ageMs * 1e6)} older` : "Its log says";
    const quote = logLine === "" ? "" : ` ${intro}: ${logLine}`;
    message = `Node ${node} ${describeEnd(event)}, which was not requested.${quote}`;
  } else {
    const quote = logLine === "" || isBareEnd(event) ? "" : `: ${logLine}`;
    message = `Node ${node} ${describeEnd(event)}${quote}.`;
  }

  if (logLine === "" || isSilentExit(event, history)) return systemViolation("crash", "crash", what, time, message);

  const words = lastWordsOf(event);
  const crashSite = words && crashSiteIn(words);
  const violation = systemViolation("crash", "crash", `${what} ${kindOfCrash(logLine)}`, time, message);
  return { ...violation, logLine, ...(crashSite !== undefined && { crashSite }) };
}

/** Whether a process inside the node has ended without a panic, so that the event has no line of the log to quote. */
function isBareEnd({ what, detail }: NodeEnd): boolean {
  return what === "panic" && detail.process !== undefined && detail.line === describeProcessEnd(detail.process);
}

/** The signals that end a program in the middle of its work, each with the code by which a shell reports it. */
const suddenSignals: Readonly<Record<string, number>> = { SIGBUS: 135, SIGFPE: 136, SIGSEGV: 139 };

function isSudden({ what, detail }: NodeEnd): boolean {
  const { signal, code } = (what === "exited" ? detail : detail.process) ?? {};
  return Object.entries(suddenSignals).some(([name, shellCode]) => signal === name || code === shellCode);
}

/**
 * Whether the node has exited without saying why. Its last message is then whatever it happened to log, which differs
 * from run to run, and so must stay out of the fingerprint.
 */
function isSilentExit(event: NodeEnd, history: History): boolean {
  if (event.what !== "exited") return false;

  if (isSudden(event) || isChatter(logLineOf(event))) return true;
  // If the clients route, their answers may come from other nodes, and the result would depend on how fast this one ends.
  return !doClientsRoute(history) && hasServedAfterLastWords(event, history);
}

/** The ways in which the last words of a program tell that something took too long. Programs word that freely. */
const signsOfDelay: readonly RegExp[] = [
  /time[ds]?[ _-]?out|deadline|watchdog|expir|heartbeat|keep-?alive|\blease|\bclock|\bskew/i,
  /\b(?:stall|stuck|hung\b|hang|slow|too long|too late|in time\b|unresponsive|not respond)/i,
  /\bno (?:answer|response|progress|leader|quorum)|\blost (?:the |its )?(?:leader|quorum|contact|connection|session)/i,
  /(?:leadership|election|quorum|connection|session) (?:was |is )?lost/i,
  // A length of time, as in "no tick for 1.5s".
  /\b\d+(?:\.\d+)? ?(?:[mµun]?s|secs?|(?:milli)?seconds?|minutes?)\b/,
];

/**
 * Whether a watchdog or a time-out may have ended the node. Only a sudden signal rules that out, or last words that give
 * a reason which has nothing to do with time.
 */
function mayHaveTimedOut(event: NodeEnd, history: History): boolean {
  if (isSudden(event)) return false;
  if (isBareEnd(event)) return true;

  const line = lastWordsOf(event)?.line ?? "";
  return line === "" || isSilentExit(event, history) || signsOfDelay.some((sign) => sign.test(line));
}

const doClientsRoute = (history: History): boolean => history.length > 0 && history.node(0) === null;

/** A node that serves an operation which was called this long after a message has survived that message. */
const survivalNs = 0.3e9;
/** The same if the clients route. Another node may then have served, while this one took some time to end. */
const survivalIfRoutedNs = 1.5e9;

/**
 * Whether the node has gone on working after its last words, so that they are not the reason for its end. A node that is
 * still starting serves nobody, but a sudden signal long after its message shows that it was at work too.
 */
export function hasSurvivedLastWords(end: NodeEnd, history: History): boolean {
  const isOld = (lastWordsOf(end)?.ms_ago ?? 0) > maxFreshMs;
  return (isOld && end.what === "exited" && isSudden(end)) || hasServedAfterLastWords(end, history);
}

/** Whether the node has served on after its last words. */
function hasServedAfterLastWords(end: NodeEnd, history: History): boolean {
  const loggedNs = end.time - (lastWordsOf(end)?.ms_ago ?? 0) * 1e6;
  const fromNs = loggedNs + (doClientsRoute(history) ? survivalIfRoutedNs : survivalNs);
  // By the time a panic is recorded, a supervisor may have started the server again.
  const untilNs = end.what === "panic" ? end.time - panicLagNs : end.time;
  return hasServed(history, end.node, fromNs, untilNs);
}

function doubtfulEndReason(event: NodeEnd, { cause, why }: KnownOutsideCause): UnknownReason {
  const logLine = logLineOf(event);
  const quote = logLine === "" || isBareEnd(event) ? "" : ` (its log says: ${logLine})`;
  return unknownReason(cause, `${event.node} ${describeEnd(event)}, which need not be a crash, because ${why}${quote}`);
}

/** How and when the node ended, such as "exited at 3.2 s with code 1". */
function describeEnd(event: NodeEnd): string {
  const time = seconds(event.time);
  if (event.what === "panic") {
    const { process } = event.detail;
    if (process === undefined) return `panicked at ${time}`;
    return `${isBareEnd(event) ? "failed" : "panicked"} at ${time} (${describeProcessEnd(process)})`;
  }

  const { signal, code } = event.detail;
  if (signal !== null) return `exited at ${time} by ${signal}`;
  return code === null ? `exited at ${time}` : `exited at ${time} with code ${code}`;
}

/** The most kinds of failed processes that the warning names. */
const maxNamedFailures = 3;

/** Warns once of all processes whose failure proves no crash (cluster/real/exits/process-ends.ts). */
function warnOfFailedProcesses(events: readonly HistoryEvent[]): readonly string[] {
  const failures = firstOfEach(runnerEvents(events, "process-failed"), ({ detail }) =>
    describeProcessEnd(detail.process),
  );
  if (failures.length === 0) return [];

  const sentences = failures
    .slice(0, maxNamedFailures)
    .map(({ time, detail }) => `In ${detail.node}, ${describeProcessEnd(detail.process)} at ${seconds(time)}.`);
  return [
    `${sentences.join(" ")} A correct process may end like that, so Minos counts no crash. The log may say more.`,
  ];
}

/**
 * Warns of server processes that were replaced during the load. A supervisor inside a container may restart a server
 * that has crashed, so that the node never exits. Replacements before the load are ignored, because start scripts
 * replace processes too.
 */
function warnOfReplacedServers(events: readonly HistoryEvent[]): readonly string[] {
  const loadStartNs = startOfPhase(events, "load") ?? 0;
  const replacements = runnerEvents(events, "server-replaced").filter(({ time }) => time >= loadStartNs);
  const [first] = replacements;
  if (first === undefined) return [];

  const { node, program } = first.detail;
  const total = replacements.length > 1 ? ` Servers were replaced ${replacements.length} times in all.` : "";
  return [
    `A server in ${node} (${shorten(program)}) ended by itself, and was replaced at ${seconds(first.time)}.${total} Nothing proves a crash, so read the node's log, or start the server without its supervisor.`,
  ];
}

type KnownOutsideCause = OutsideCause & { readonly cause: Cause };

const withKnownCause = (stored: OutsideCause): KnownOutsideCause => ({
  cause: causeOfExcuse(stored),
  why: shorten(stored.why),
});

/** The line of the node's log that most likely says why it ended. Empty if the log has no lines. */
const logLineOf = (event: NodeEnd): string => shorten(lastWordsOf(event)?.line);

/** The message with which a node has ended. Undefined if its log has no lines. */
export function lastWordsOf(event: NodeEnd): NodeDetails["exited"]["last_words"] {
  if (event.detail.last_words !== undefined) return event.detail.last_words;
  if (event.what === "panic") return { line: event.detail.line, lines: [event.detail.line], ms_ago: 0 };

  // Minos does not follow the log of a simulated node, so its exit has only the last lines.
  const { log_tail: tail } = event.detail;
  const words = lastWordsIn(tail);
  return words && { line: words.line, lines: tail.slice(words.start), ms_ago: 0 };
}

const maxQuotedLength = 200;
/** Matches the start of a long absolute path, up to its last two parts. */
const startOfPath = /(?<![\w/:.])(?:\/[\w.-]+){3,}(?=(?:\/[\w.-]+){2})/g;

/** The folder of a run must not decide which words fit, or one crash would get another fingerprint in a deeper folder. */
function shorten(line = ""): string {
  const trimmed = line.trim();
  const short = trimmed.length > maxQuotedLength ? trimmed.replaceAll(startOfPath, "…") : trimmed;
  return short.slice(0, maxQuotedLength);
}
