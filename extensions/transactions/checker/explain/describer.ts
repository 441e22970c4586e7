// The phrases from which the sentences about an anomaly are built. Most methods take the number of a transaction, or of
// a step (one of its reads and writes). Their comments give an example of the text that they return.
import { stepFormatter } from "../../../../history/index.js";
import { show } from "../../../../checker/index.js";
import type { Edge } from "../common/engine.js";
import { lastValueOf, valuesOf, type Facts } from "../common/facts.js";

const { keyText, answerText } = stepFormatter(show);

/** A sentence shows this many elements from the end of a list. */
const lastElements = 4;

export class Describer {
  readonly isList: boolean;
  /** The noun and the past tense for a write: "append" and "appended" for lists, "write" and "wrote" for registers. */
  readonly writeNoun: string;
  readonly writeVerb: string;

  /** `named` are the transactions that the text must tell apart. */
  constructor(
    readonly facts: Facts,
    private readonly named: readonly number[],
  ) {
    this.isList = facts.history.model === "list-append";
    this.writeNoun = this.isList ? "append" : "write";
    this.writeVerb = this.isList ? "appended" : "wrote";
  }

  /** `client 3`. */
  client(transaction: number): string {
    return `client ${this.facts.history.process[transaction] ?? 0}`;
  }

  /** ` (line 12)`, or nothing if the history has no file. */
  location(transaction: number): string {
    const { placeOf } = this.facts.history;
    return placeOf === null ? "" : ` (${placeOf(transaction)})`;
  }

  /** ` (line 12)` for the transaction of a step. */
  locationOfStep(step: number): string {
    return this.location(this.facts.transactionOf[step] ?? 0);
  }

  /** `client 3 (line 12)`. Use it where the rest of the sentence already tells the client's transactions apart. */
  clientWithLocation(transaction: number): string {
    return this.client(transaction) + this.location(transaction);
  }

  /**
   * `client 3 (line 12)`. If the history has no file, and `named` holds another transaction of the same client, the
   * text is `client 3's transaction 17`.
   */
  transaction(transaction: number): string {
    const { process, placeOf } = this.facts.history;
    const isAlone = this.named.every((named) => named === transaction || process[named] !== process[transaction]);
    return isAlone || placeOf !== null
      ? this.clientWithLocation(transaction)
      : `${this.client(transaction)}'s transaction ${transaction}`;
  }

  /** The same text as `transaction`, for the transaction of a step. */
  transactionOfStep(step: number): string {
    return this.transaction(this.facts.transactionOf[step] ?? 0);
  }

  /** `x` or `key 7`. */
  key(step: number): string {
    return keyText(this.facts.history.keyAt(this.facts.history.key[step] ?? 0));
  }

  /** What a step wrote, or read from a register. */
  value(step: number): string {
    const { history } = this.facts;
    const value = lastValueOf(history, step);
    return show(value < 0 ? history.initial : history.valueAt(value));
  }

  /** `append of 7`. */
  writeOfValue(write: number): string {
    return `${this.writeNoun} of ${this.value(write)}`;
  }

  /** `append of 7 to x`. */
  writePhrase(write: number): string {
    return `${this.writeOfValue(write)} to ${this.key(write)}`;
  }

  /** `client 3's append of 7 to x (line 12)`. */
  writeWithClient(write: number): string {
    const client = this.client(this.facts.transactionOf[write] ?? 0);
    return `${client}'s ${this.writePhrase(write)}${this.locationOfStep(write)}`;
  }

  /** What a read returned: `empty`, `[1, 2]` or `7`. */
  answer(read: number): string {
    if (!this.isList) return this.value(read);
    const { history } = this.facts;
    const elements = Array.from(valuesOf(history, read), (element) => history.valueAt(element));
    return elements.length === 0 ? "empty" : answerText(elements, elements.slice(-lastElements));
  }

  /** `read x as [1, 2]`. */
  readPhrase(read: number): string {
    return `read ${this.key(read)} as ${this.answer(read)}`;
  }

  /** For an rw edge: `client 2 missed client 3's append of 7 to x`. */
  missedWrite({ from, toStep }: Edge): string {
    return `${this.transaction(from)} missed ${this.writeWithClient(toStep)}`;
  }

  /** For an rw edge: `read x as empty`, `read x without 7` or `read the older value 3 of x`. */
  staleRead({ fromStep, toStep }: Edge): string {
    const key = this.key(fromStep);
    if (lastValueOf(this.facts.history, fromStep) < 0) return this.readPhrase(fromStep);
    return this.isList
      ? `read ${key} without ${this.value(toStep)}`
      : `read the older value ${this.value(fromStep)} of ${key}`;
  }

  /** `3 ms before`: the time from one transaction's return to the call of another, if known. */
  timeGap({ from, to, kind }: Edge, preposition: "before" | "after"): string {
    const { time, callNs, returnNs } = this.facts.history;
    if (time !== "nanoseconds" || kind !== "realtime") return preposition;
    const ms = ((callNs[to] ?? 0) - (returnNs[from] ?? 0)) / 1e6;
    const unit = ms < 1000 ? "ms" : "s";
    const amount = ms < 1000 ? ms : ms / 1000;
    return `${Number(amount.toPrecision(3))} ${unit} ${preposition}`;
  }

  /** Whether a step is an append that no read shows. */
  isUnseenAppend(write: number): boolean {
    const { history, firstReadOf } = this.facts;
    return this.isList && firstReadOf[lastValueOf(history, write)] === -1;
  }

  /** What the edge's first transaction did that puts it before the second: `read x before client 3 appended 7`. */
  reason(edge: Edge): string {
    const { to, kind, fromStep, toStep } = edge;
    if (kind === "process") return `ended before the same client began transaction ${to}${this.location(to)}`;
    if (kind === "realtime") return `ended ${this.timeGap(edge, "before")} ${this.transaction(to)} began`;

    // No read shows when an unseen append came, or that an indeterminate one came at all.
    if (kind === "ww" && this.isUnseenAppend(toStep)) {
      const ownAppend = `appended ${this.value(fromStep)} to ${this.key(fromStep)}`;
      return `${ownAppend}, and no read shows the ${this.value(toStep)} of ${this.transaction(to)} before that`;
    }

    const earlierAction =
      kind === "rw"
        ? `read ${this.key(fromStep)}`
        : `${this.writeVerb} ${this.value(fromStep)} to ${this.key(fromStep)}`;
    const laterAction = kind === "wr" ? "read it" : `${this.writeVerb} ${this.value(toStep)}`;
    return `${earlierAction} before ${this.transaction(to)} ${laterAction}`;
  }
}

/** Makes a clause a sentence. */
export function asMessage(clause: string): string {
  return `${clause.charAt(0).toUpperCase()}${clause.slice(1)}.`;
}
