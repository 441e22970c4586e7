// Logs with offsets, as in Maelstrom's workload `kafka`. Offsets may have gaps, and a poll may be
// stale. But each offset has one message, and a poll leaves none out.
//
// - `send`: the input is the message, unique for its key; the output is its offset.
// - `poll`: the input maps keys to first offsets, and the output to lists of [offset, message].
// - `commit`, `list-committed`: the input, or the output, maps keys to offsets.
import { countWhile, type JsonValue, type Operation } from "../../history/index.js";
import {
  canonical,
  getOrCreate,
  resultOf,
  show,
  type CheckerResult,
  type Violation,
  type ViolationClass,
} from "../../checker/index.js";
import { answered, endOf, mistake, nodeOf, pauseBefore, recoveryNs, type ProgramRun } from "./common.js";

type Pair = readonly [offset: number, message: JsonValue];

/** An answer that puts a message at an offset. */
interface Sighting {
  readonly offset: number;
  readonly message: JsonValue;
  readonly by: Operation;
}

class Log {
  readonly sends = new Map<string, Operation>();
  readonly byOffset = new Map<number, Sighting>();
  readonly byMessage = new Map<string, Sighting>();
  readonly polled = new Set<number>();
  #ascending: readonly Sighting[] | null = null;

  /** The known messages with offsets from `from` up to but not including `to`. Call it last. */
  between(from: number, to: number): readonly Sighting[] {
    const all = (this.#ascending ??= [...this.byOffset.values()].toSorted((one, other) => one.offset - other.offset));
    const before = (limit: number): number => countWhile(all.length, (at) => (all[at]?.offset ?? limit) < limit);
    return all.slice(before(from), before(to));
  }
}

const entriesOf = (value: JsonValue) => Object.entries((value ?? {}) as Readonly<Record<string, JsonValue>>);
const askedOf = (poll: Operation, key: JsonValue) => entriesOf(poll.input).find(([asked]) => asked === key)?.[1];
const pollsOf = (poll: Operation) => Object.entries((poll.output ?? {}) as Readonly<Record<string, readonly Pair[]>>);
const said = ({ offset, message, by }: Sighting): string =>
  `${nodeOf(by)} ${by.function === "send" ? "stored" : "showed"} ${show(message)} at offset ${offset} (${endOf(by)})`;

export function checkOffsetLog(run: ProgramRun): CheckerResult {
  const { operations } = run;
  const logs = new Map<string, Log>();
  const logOf = (key: JsonValue): Log => getOrCreate(logs, canonical(key), () => new Log());
  /** The first example of each mistake. */
  const found = new Map<string, Violation>();
  const report: Report = (shape, name, key, shown, sentence) => {
    if (!found.has(shape)) found.set(shape, { ...mistake(["offset-log", shape], name, shown, sentence), key });
  };
  for (const send of operations) if (send.function === "send") logOf(send.key).sends.set(canonical(send.input), send);
  const [sends, polls] = [answered(operations, "send"), answered(operations, "poll")];
  const lastSent = new Map<string, Sighting>();
  for (const by of sends) {
    const sighting = { offset: Number(by.output), message: by.input, by };
    see(logOf(by.key), by.key, sighting, report);
    const client = canonical([by.process, by.key]);
    const before = lastSent.get(client);
    lastSent.set(client, sighting);
    if (before !== undefined && before.offset > sighting.offset)
      report(
        "send order",
        "wrong answer",
        by.key,
        [before.by, by],
        `${said(before)}. Then, for the same client, ${said(sighting)}. Offsets must grow.`,
      );
  }
  for (const by of polls)
    for (const [key, pairs] of pollsOf(by))
      for (const [offset, message] of pairs) {
        see(logOf(key), key, { offset, message, by }, report);
        logOf(key).polled.add(offset);
      }
  for (const poll of polls) for (const [key, pairs] of pollsOf(poll)) judgePoll(logOf(key), key, poll, pairs, report);
  judgeCommits(operations, logOf, report);
  const unseen = sends.filter(({ key, output }) => !logOf(key).polled.has(Number(output)));
  for (const send of unseen.slice(0, 1)) judgeUnseen(send, `${unseen.length} of ${sends.length}`, run, report);
  const doubts = unseen.slice(0, 1).map((send) => ({
    code: "not-settled" as const,
    sentence: `no poll shows ${unseen.length} of ${sends.length} acknowledged messages, such as ${show(send.input)} at offset ${show(send.output)} of key ${show(send.key)}: they are lost, or very late`,
  }));
  const sentence = `Polls showed ${sends.length - unseen.length} acknowledged messages in ${logs.size} logs.`;
  return { ...resultOf("offset-log", [...found.values()], {}, doubts), sentence };
}

type Report = (
  shape: string,
  name: ViolationClass,
  key: JsonValue,
  shown: readonly Operation[],
  sentence: string,
) => void;

function see(log: Log, key: JsonValue, sighting: Sighting, report: Report): void {
  const { offset, message, by } = sighting;
  const send = log.sends.get(canonical(message));
  if (send === undefined || send.callNs > (by.returnNs ?? Infinity))
    return report(
      "stranger",
      "value from nowhere",
      key,
      [by],
      `${said(sighting)}, but no client had sent that to this key.`,
    );
  if (send.outcome === "fail")
    report(
      "refused",
      "read of a failed write",
      key,
      [send, by],
      `${said(sighting)}, although ${nodeOf(send)} refused it with ${send.error ?? "an error"}. That promises that nothing happened.`,
    );
  const there = getOrCreate(log.byOffset, offset, () => sighting);
  if (canonical(there.message) !== canonical(message)) {
    const why =
      there.by.node === by.node ? "Each offset holds one message." : "The nodes must agree on who gets each offset.";
    report(
      "two messages",
      "duplicate offset",
      key,
      [there.by, by],
      `Two messages have one offset: ${said(there)}, and ${said(sighting)}. ${why}`,
    );
  }
  const first = getOrCreate(log.byMessage, canonical(message), () => sighting);
  if (first.offset !== offset)
    report(
      "two offsets",
      "wrong answer",
      key,
      [first.by, by],
      `A message that was sent once has two offsets: ${said(first)}, and ${said(sighting)}.`,
    );
}

function judgePoll(log: Log, key: string, poll: Operation, pairs: readonly Pair[], report: Report): void {
  const offsets = pairs.map(([offset]) => offset);
  const [first, last] = [offsets[0], offsets.at(-1)];
  // A key that the client did not ask for may begin anywhere.
  const from = askedOf(poll, key) ?? first;
  if (first === undefined || last === undefined || typeof from !== "number") return;
  const listed = offsets.length <= 8 ? offsets.join(", ") : `${offsets.slice(0, 7).join(", ")}, … ${last}`;
  const what = `${nodeOf(poll)} answered a poll from offset ${from} with the offsets ${listed} (${endOf(poll)})`;
  if (offsets.some((offset, at) => offset <= (offsets[at - 1] ?? -Infinity)))
    return report("poll order", "wrong answer", key, [poll], `${what}. They must ascend.`);
  if (first < from)
    return report("poll start", "wrong answer", key, [poll], `${what}. A poll must not go back before its offset.`);
  const shown = new Set(offsets);
  const skipped = log.between(from, last).find(({ offset }) => !shown.has(offset));
  if (skipped !== undefined)
    report(
      "skip",
      "lost write",
      key,
      [skipped.by, poll],
      `${what}, but ${said(skipped)}. The client goes on behind ${last}, and never gets that message.`,
    );
}

/** A message that no poll shows is lost, if its own node still answers without it after Maelstrom's wait. */
function judgeUnseen(send: Operation, count: string, run: ProgramRun, report: Report): void {
  const { key, input: message, output } = send;
  const poll = answered(run.operations, "poll").findLast(
    (one) => one.node === send.node && Number(askedOf(one, key)) <= Number(output),
  );
  const pauseNs = poll === undefined ? null : pauseBefore(run, poll);
  // A poll that returns something may only be slow.
  if (
    poll === undefined ||
    (pauseNs ?? 0) < recoveryNs ||
    pollsOf(poll).some(([one, pairs]) => one === key && pairs.length > 0)
  )
    return;
  const stored = said({ offset: Number(output), message, by: send });
  const sentence = `${stored}, but still does not show it at ${endOf(poll)}, long after the load. No poll shows ${count} acknowledged messages.`;
  report("unseen", "lost write", key, [send, poll], sentence);
}

/** A committed offset may be old. It must not let a new consumer skip a message. */
function judgeCommits(operations: readonly Operation[], logOf: (key: string) => Log, report: Report): void {
  const commits = new Map<string, { readonly callNs: number; readonly highest: number }[]>();
  for (const { function: name, outcome, input, callNs } of operations) {
    if (name !== "commit" || outcome === "fail") continue;
    for (const [key, offset] of entriesOf(input)) {
      const own = getOrCreate(commits, key, () => []);
      own.push({ callNs, highest: Math.max(Number(offset), own.at(-1)?.highest ?? -Infinity) });
    }
  }
  for (const list of answered(operations, "list-committed"))
    for (const [key, listed] of entriesOf(list.output)) {
      const highest = commits.get(key)?.findLast(({ callNs }) => callNs <= (list.returnNs ?? Infinity))?.highest ?? -1;
      // Some programs list the first offset that is not committed, so the listed one is not skipped.
      const [skipped] = typeof listed === "number" ? logOf(key).between(highest + 1, listed) : [];
      if (skipped === undefined) continue;
      const committed = highest < 0 ? "no client had committed any" : `clients had committed at most ${highest}`;
      report(
        "commit",
        "wrong answer",
        key,
        [list],
        `${nodeOf(list)} lists offset ${show(listed)} as committed (${endOf(list)}), but ${committed}. A new consumer would skip offset ${skipped.offset}.`,
      );
    }
}
