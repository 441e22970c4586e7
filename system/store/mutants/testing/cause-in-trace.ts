// Looks for the cause that a report states in the raw trace of its run. The check shares no code with
// extensions/simulation/trace/. It reads the sentence as a user does, and looks each of its claims up.
import type { TracedCommand, TraceEvent } from "../../../../cluster/index.js";

/** An operation of the violation, as the history has it. */
export interface OwnOperation {
  readonly thread: number;
  readonly callNs: number;
  readonly endNs: number;
}

interface Evidence {
  /** The events until the moment that the report gives for the cause. */
  readonly before: readonly TraceEvent[];
  /** The attempts of the violation's own requests that the sentence quotes. */
  readonly attempts: readonly TracedCommand[];
  readonly timeNs: number;
  readonly trace: readonly TraceEvent[];
}

/** A history records a call up to this long after the trace does. */
const slackNs = 1000;

const isOneOf = (attempts: readonly TracedCommand[], { request, text }: TracedCommand): boolean =>
  attempts.some((attempt) => attempt.request === request && attempt.text === text);

const statesOf = (events: readonly TraceEvent[], node: string) =>
  events.flatMap((event) => (event.what === "state" && event.node === node ? event.state : []));

/** The named commands of a node's log by their number, as it has written them, or as far as they are durable. */
function logOf(events: readonly TraceEvent[], node: string, stage: "written" | "durable") {
  const own = events.filter((event) => event.node === node && ["write", "durable", "crash"].includes(event.what));
  const log = new Map<number, TracedCommand>();

  for (const [index, write] of own.entries()) {
    if (write.what !== "write") continue;
    const fate = own[index + 1];
    const isKept = fate?.what === "durable" || (fate?.what === "crash" && fate.batch === "kept");
    if (!isKept && (fate !== undefined || stage === "durable")) continue;

    for (const change of write.changes) {
      if (change.type !== "append" && change.type !== "truncate") continue;
      const keptCount = change.type === "append" ? change.index : change.length;
      for (const number of log.keys()) if (number > keptCount) log.delete(number);
      if (change.type !== "append") continue;

      const firstNumber = change.index + change.count - change.commands.length + 1;
      for (const [offset, command] of change.commands.entries()) log.set(firstNumber + offset, command);
    }
  }
  return log;
}

function disksWith({ before, attempts }: Evidence): readonly string[] {
  const nodes = [...new Set(before.flatMap(({ node }) => node ?? []))];
  return nodes.filter((node) =>
    logOf(before, node, "durable")
      .values()
      .some((entry) => isOneOf(attempts, entry)),
  );
}

/** A node may write an entry only after it has decided it, so each of its next writes may be the one. */
const hasDecided = ({ trace, before }: Evidence, node: string, text: string, number: number): boolean =>
  statesOf(before, node).some(({ decided }) => decided >= number) &&
  trace.some(
    (event) =>
      event.what === "write" &&
      event.node === node &&
      event.changes.some(
        (change) =>
          change.type === "append" && change.commands.at(number - change.index - change.count - 1)?.text === text,
      ),
  );

const namesIn = (list: string): readonly string[] => list.match(/n\d+/g) ?? [];

/** Each claim that a sentence can make, and how the trace bears it out. */
const claims: readonly (readonly [RegExp, (evidence: Evidence, ...parts: string[]) => boolean])[] = [
  [
    /^(n\d+) answers “.*?” \((.*?)\)(?: for n\d+)?/,
    ({ before, attempts, timeNs }, node, answer) =>
      before
        .filter((event) => event.node === node && event.time_ns === timeNs)
        .flatMap((event) =>
          event.what === "send" ? (event.message.commands ?? []) : event.what === "answer" ? event.command : [],
        )
        .some(({ id, text }) => text === answer && attempts.some((attempt) => attempt.id === id)),
  ],
  [
    /^(n\d+) .* from its own copy.*: it has decided (\d+) entr(?:y|ies), (n\d+) (?:already|itself earlier) (\d+)/,
    ({ before }, node, own, other, ahead) =>
      statesOf(before, node).at(-1)?.decided === Number(own) &&
      Number(ahead) > Number(own) &&
      statesOf(before, other).some(({ decided }) => decided === Number(ahead)),
  ],
  [
    /^(n\d+) .*without asking the others/,
    ({ before, attempts }, node) =>
      !before.some(
        (event) =>
          event.what === "send" &&
          event.node === node &&
          event.message.topic === "agreement" &&
          event.message.commands?.some((command) => isOneOf(attempts, command)) === true,
      ),
  ],
  [/before it is on any disk|it is on no disk;/, (evidence) => disksWith(evidence).length === 0],
  [
    /it is on the disk of (.*) only/,
    (evidence, list) => disksWith(evidence).toSorted().join() === namesIn(list).toSorted().join(),
  ],
  [
    /on no disk but perhaps that of (.*);/,
    (evidence, list) => disksWith(evidence).every((node) => namesIn(list).includes(node)),
  ],
  [/(\d+) of \d+ are needed/, (evidence, needed) => disksWith(evidence).length < Number(needed)],
  [
    /^(n\d+) decides “(.*?)”? ?(?:\(n\d+\/[\d/]+\)”)? as entry (\d+)/,
    (evidence, node, text, number) => hasDecided(evidence, node, text, Number(number)),
  ],
  [
    /as entry (\d+), where (n\d+) has “(.*?)(?: \(n\d+\/[\d/]+\))?”:/,
    (evidence, number, node, text) => hasDecided(evidence, node, text, Number(number)),
  ],
  [
    /^(n\d+) takes “.*” from (n\d+), whose ballot (\S+) is over: n\d+ has promised (\S+) /,
    ({ before, attempts, trace }, node, sender, ballot, promised) =>
      statesOf(before, node).some((state) => state.promised === promised) &&
      Number.parseInt(ballot) <= Number.parseInt(promised) &&
      ballot !== promised &&
      before.some(
        (event) =>
          event.what === "send" &&
          [event.node, event.to, event.message.ballot].join() === [sender, node, ballot].join() &&
          event.message.commands?.some((command) => isOneOf(attempts, command)) === true,
      ) &&
      trace.some(
        (event) =>
          event.what === "write" &&
          event.node === node &&
          event.changes.some(
            (change) => change.type === "append" && change.commands.some((command) => isOneOf(attempts, command)),
          ),
      ),
  ],
  [
    /^(n\d+) leads ballot (\S+) with a log that lacks/,
    ({ before, attempts }, node, ballot) =>
      statesOf(before, node).some(({ role, promised }) => role === "leader" && promised === ballot) &&
      !logOf(before, node, "written")
        .values()
        .some((entry) => isOneOf(attempts, entry)) &&
      before
        .flatMap((event) =>
          event.what === "send" && event.message.kind === "RoutedReply"
            ? (event.message.commands ?? [])
            : event.what === "answer"
              ? event.command
              : [],
        )
        .some(({ id, kind }) => kind !== "refusal" && attempts.some((attempt) => attempt.id === id)),
  ],
];

/** What is wrong with the sentence. The list is empty if it names one of `operations`, and the trace bears it out. */
export function flawsOfCause(
  { text, timeNs }: { readonly text: string; readonly timeNs: number },
  operations: readonly OwnOperation[],
  trace: readonly TraceEvent[],
): readonly string[] {
  const isOwn = (thread: number, askedNs: number): boolean =>
    operations.some((own) => own.thread === thread && askedNs >= own.callNs - slackNs && askedNs <= own.endNs);
  const attempts = trace
    .flatMap((event) => (event.what === "ask" && isOwn(event.thread, event.time_ns) ? event.command : []))
    .filter((command) => text.includes(`“${command.text}”`));
  if (attempts.length === 0) return ["it names no operation of the violation"];

  const made = claims.flatMap(([pattern, holds]) => {
    const [claim, ...parts] = pattern.exec(text) ?? [];
    return claim === undefined ? [] : [{ claim, parts, holds }];
  });
  if (made.length === 0) return ["it makes no claim that this check knows"];

  // Two reads of one key have the same text, so the sentence must hold for one request.
  const before = trace.filter((event) => event.time_ns <= timeNs);
  const flawsByRequest = Map.groupBy(attempts, ({ request }) => request)
    .values()
    .map((ofRequest) =>
      made.filter(({ holds, parts }) => !holds({ before, attempts: ofRequest, timeNs, trace }, ...parts)),
    )
    .toArray();
  const [fewest = []] = flawsByRequest.toSorted((first, second) => first.length - second.length);
  return fewest.map(({ claim }) => `the trace does not show "${claim}"`);
}
