// The sentence and the picture of each mistake. One mistake repeats all through a run, so only one
// example is kept.
import { canonical, endOf, nodeOf, show, violationAt } from "../../checker/index.js";
import type { Cell, SideBySide, Violation } from "../../checker/index.js";
import { itemAt, type LogBatch, type Operation, type Sequence } from "../../history/index.js";
import type { Dependency } from "./cycles.js";
import type { Log, Observation, Unplaced } from "./log.js";
import { batchesOf, sendsOf, type Pair } from "./operations.js";

/** The name of the checker and of its model. */
export const offsetLogName = "offset-log";

const classes = {
  stranger: "value from nowhere",
  refused: "read of a failed write",
  "two messages": "duplicate offset",
  "two offsets": "duplicate record",
  "send order": "reordered send",
  "poll order": "wrong answer",
  "poll start": "wrong answer",
  commit: "wrong answer",
  skip: "lost write",
  replaced: "lost write",
  unseen: "lost write",
  passed: "lost write",
  unplaced: "lost write",
  "own send": "precommitted read",
  cycle: "G1c",
} as const;

/** The offsets that a picture marks, or a function that draws another picture. */
type Marks = readonly number[] | (() => SideBySide);

export class Mistakes {
  readonly #found = new Map<keyof typeof classes, Violation>();
  #hasPlainSkip = false;

  constructor(private readonly operations: Sequence<Operation>) {}

  get violations(): readonly Violation[] {
    // Both say that a message is lost, and a verdict ranks the classes by their number.
    return [...this.#found].flatMap(([shape, one]) => (shape === "replaced" && this.#found.has("skip") ? [] : one));
  }

  stranger(log: Log, seen: Observation): void {
    const message = (): string => `${this.#said(log, seen)}, but no client had sent that to this key.`;
    this.#add("stranger", log, [seen.by], [seen.offset], message);
  }

  refused(log: Log, index: number, seen: Observation): void {
    this.#add("refused", log, [index, seen.by], [seen.offset], () => {
      const send = this.at(index);
      if (send.function !== "send")
        return `${this.#said(log, seen)}, although the transaction of ${nodeOf(send)} that sent it failed (${endOf(send)}). This is an aborted read (G1a).`;
      return `${this.#said(log, seen)}, although ${nodeOf(send)} refused it with ${send.error ?? "an error"}. That promises that nothing happened.`;
    });
  }

  twoValues(log: Log, one: Observation, other: Observation): void {
    this.#ofTwo("two messages", log, [one, other], (first, second) => {
      const isOneNode = this.at(one.by).node === this.at(other.by).node;
      const why = isOneNode ? "Each offset holds one message." : "The nodes must agree on who gets each offset.";
      return `Two messages have one offset: ${first}, and ${second}. ${why}`;
    });
  }

  twoOffsets(log: Log, one: Observation, other: Observation): void {
    const why = "A message that was sent once has two offsets";
    this.#ofTwo("two offsets", log, [one, other], (first, second) => `${why}: ${first}, and ${second}.`);
  }

  sendOrder(log: Log, one: Observation, other: Observation): void {
    const message = (first: string, second: string) =>
      `${first}. Then, for the same client, ${second}. Offsets must grow.`;
    this.#ofTwo("send order", log, [one, other], message);
  }

  /** Counts only if the poll began after the acknowledgement. */
  replaced(log: Log, sent: Observation, polled: Observation): void {
    if (this.#found.has("replaced") || (this.at(sent.by).returnNs ?? Infinity) >= this.at(polled.by).callNs) return;
    this.#ofTwo("replaced", log, [sent, polled], (first, second) => `${first}, but later ${second} in its place.`);
  }

  /** The pair with this place in the answer does not ascend. */
  pollOrder(log: Log, poll: number, place: number): void {
    const picture = (): SideBySide => asReceived(log, this.at(poll), place);
    this.#add("poll order", log, [poll], picture, () => `${this.#answered(log, poll, place)}. They must ascend.`);
  }

  pollStart(log: Log, poll: number, offset: number): void {
    const message = (): string => `${this.#answered(log, poll, 0)}. A poll must not go back before its offset.`;
    this.#add("poll start", log, [poll], [offset], message);
  }

  /** A poll that skips an older message is the plainer example, so it replaces any other. */
  skip(log: Log, skipped: Observation, poll: number): void {
    if (skipped.by < poll && !this.#hasPlainSkip) {
      this.#hasPlainSkip = true;
      this.#found.delete("skip");
    }
    this.#add("skip", log, [skipped.by, poll], [skipped.offset], () => {
      const place = batchIn(log, this.at(poll)).pairs.findIndex(([offset]) => offset > skipped.offset);
      return `${this.#answered(log, poll, place)}, but ${this.#said(log, skipped)}. A client that goes on from there never gets that message.`;
    });
  }

  unseen(log: Log, seen: Observation, poll: Operation): void {
    const end = `the final polls of ${nodeOf(poll)} end before it (${endOf(poll)}), and no other final poll shows it`;
    this.#add("unseen", log, [seen.by, poll.index], [seen.offset], () => `${this.#said(log, seen)}, but ${end}.`);
  }

  /** A member of a consumer group began behind a message. */
  passed(log: Log, seen: Observation, poll: number): void {
    this.#add("passed", log, [seen.by, poll], [seen.offset], () => {
      const place = batchIn(log, this.at(poll)).pairs.findIndex(([offset]) => offset > seen.offset);
      return `${this.#answered(log, poll, place)}, but ${this.#said(log, seen)}. Its group had read earlier messages, and no poll shows this one.`;
    });
  }

  unplaced(log: Log, { send, value }: Unplaced, poll: Operation, why: string): void {
    const message = `${nodeOf(send)} sent ${show(value)} in a transaction that was committed (${endOf(send)}), but no poll shows it: ${why}.`;
    this.#add("unplaced", log, [send.index, poll.index], [], () => message);
  }

  /** Each transaction of the chain polled a message of the one before it. */
  uncommitted(chain: readonly Dependency[]): void {
    const first = chain[0];
    const last = chain.at(-1);
    if (first === undefined || last === undefined) return;
    const named = (index: number): string => `${nodeOf(this.at(index))} (${endOf(this.at(index))})`;
    const polls = chain.map(
      ({ from, to, log, value }) =>
        `${named(to)} polled ${show(value)} of key ${show(log.key)} from ${from === to ? "its own transaction" : named(from)}`,
    );
    const late = first.from === last.to ? "" : `, but ${named(last.to)} had ended before ${named(first.from)} began`;
    const message = `${polls.slice(0, 6).join(", and ")}${polls.length > 6 ? ", and so on" : ""}${late}. So a poll showed a message before its commit.`;
    const indices = [first.from, ...chain.map(({ to }) => to)];
    this.#add(first.from === first.to ? "own send" : "cycle", first.log, indices, [], () => message);
  }

  commit(log: Log, list: Operation, message: string): void {
    this.#add("commit", log, [list.index], [], () => message);
  }

  #ofTwo(
    shape: keyof typeof classes,
    log: Log,
    [one, other]: readonly [Observation, Observation],
    message: (first: string, second: string) => string,
  ): void {
    this.#add(shape, log, [one.by, other.by], [one.offset, other.offset], () =>
      message(this.#said(log, one), this.#said(log, other)),
    );
  }

  #add(shape: keyof typeof classes, log: Log, indices: readonly number[], marks: Marks, message: () => string): void {
    if (this.#found.has(shape)) return;
    const shown = [...new Set(indices)].map((index) => this.at(index));
    const sideBySide = typeof marks === "function" ? marks() : byOffset(log, shown, marks);
    this.#found.set(shape, {
      ...violationAt(classes[shape], [offsetLogName, shape], shown, message()),
      key: log.key,
      timeNs: Math.max(...shown.map(({ returnNs, callNs }) => returnNs ?? callNs)),
      ...(sideBySide.rows.length === 0 ? {} : { sideBySide }),
    });
  }

  at(index: number): Operation {
    return itemAt(this.operations, index);
  }

  #said(log: Log, { offset, value, by }: Observation): string {
    const answer = this.at(by);
    return `${nodeOf(answer)} ${log.sends.get(value)?.index === by ? "stored" : "showed"} ${show(value)} at offset ${offset} (${endOf(answer)})`;
  }

  /** Lists the offsets around one place in the answer. */
  #answered(log: Log, index: number, place: number): string {
    const poll = this.at(index);
    const { from, pairs } = batchIn(log, poll);
    const start = Math.max(0, place - 3);
    const end = place + 3;
    const near = pairs.slice(start, end).map(([offset]) => offset);
    const listed = [start > 0 ? "…" : [], near, end < pairs.length ? "…" : []].flat().join(", ");
    return `${nodeOf(poll)} answered a poll ${from === null ? "" : `from offset ${from} `}with the ${pairs.length === 1 ? "offset" : "offsets"} ${listed} (${endOf(poll)})`;
  }
}

// Puts the answers of a violation side by side.

/** A picture shows so many records on each side of a marked one. */
const context = 2;

/** What an operation polled from a log. */
function batchIn({ key }: Log, operation: Operation): LogBatch {
  const own = batchesOf(operation).filter((one) => canonical(one.key) === canonical(key));
  return { key, from: own[0]?.from ?? null, pairs: own.flatMap(({ pairs }) => pairs) };
}

const sentTo = (log: Log, operation: Operation): readonly Pair[] =>
  sendsOf(operation).flatMap(({ key, value, offset }) =>
    offset !== null && canonical(key) === canonical(log.key) ? [[offset, value] as const] : [],
  );

const labelOf = (one: Operation): string => `${one.function}, ${nodeOf(one)}`;

const cellOf = ([offset, value]: Pair, isWrong: boolean): Cell => ({
  title: `offset ${offset}`,
  text: show(value),
  ...(isWrong ? { mark: "wrong" } : {}),
});

/** A row for each answer, and a column for each offset near the marked ones. */
function byOffset(log: Log, operations: readonly Operation[], marked: readonly number[]): SideBySide {
  const answers = operations.map((operation) => {
    const { from, pairs } = batchIn(log, operation);
    const sent = sentTo(log, operation);
    const span = pairs.length > 0 ? pairs : sent;
    const first = from ?? span[0]?.[0] ?? Infinity;
    const last = span.at(-1)?.[0] ?? Infinity;
    return { operation, first, last, pairs: [...sent, ...pairs] };
  });
  const shown = answers.flatMap(({ pairs }) => pairs.map(([offset]) => offset));
  const all = [...new Set([...marked, ...shown])].toSorted((one, other) => one - other);
  const places = marked.map((offset) => all.indexOf(offset));
  const columns = all.filter((_, at) => places.some((place) => Math.abs(place - at) <= context));
  const rows = answers.map(({ operation, first, last, pairs }) => {
    const isLast = operation === operations.at(-1);
    const cells = columns.map((offset): Cell | null => {
      const isMarked = isLast && marked.includes(offset);
      const pair = pairs.findLast(([own]) => own === offset);
      if (pair !== undefined) return cellOf(pair, isMarked);
      return isMarked && first <= offset && offset <= last
        ? { title: `offset ${offset}`, text: "missing", mark: "missing" }
        : null;
    });
    return { label: labelOf(operation), cells };
  });
  return { caption: "The answers, by offset", rows: rows.filter(({ cells }) => cells.some((cell) => cell !== null)) };
}

/** One poll around the pair with this place. */
function asReceived(log: Log, poll: Operation, place: number): SideBySide {
  const cells = batchIn(log, poll).pairs.flatMap((pair, at) =>
    Math.abs(place - at) <= context ? cellOf(pair, at === place) : [],
  );
  return { caption: "The answer, in the order received", rows: [{ label: labelOf(poll), cells }] };
}
