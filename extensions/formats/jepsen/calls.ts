// Pairs the entries of a Jepsen history (its lines; see entry.ts) into operations: each call with its completion.
// Each entry also gets a stretch: a part of one process that ends with an indeterminate operation. The history has
// one process number for each stretch. pairing.ts explains why.
import { MalformedHistory } from "../../../history/index.js";
import type { Entries } from "./entries.js";
import { isIndeterminate, type Entry } from "./entry.js";
import { Pairing, type ProcessNumbers } from "./pairing.js";
import { stepsOfCall } from "./steps.js";

/** One operation of a client. */
export interface Call {
  /** The index of the call among the entries. */
  readonly index: number;
  readonly call: Entry;
  /** Null if the file has no completion for the call. */
  readonly completion: Entry | null;
}

/** The operations of a file. Iterating gives them in the order of their calls. */
export class Calls implements Iterable<Call> {
  /** By entry: the index of the other entry of its operation, or -1. */
  readonly partners: Int32Array;
  /** By entry of a client: the number of its stretch, or -1 before the first call of its process. */
  readonly stretches: Int32Array;
  /** The process number of each stretch. */
  readonly processNumbers: ProcessNumbers;
  readonly warnings: string[] = [];

  /** Throws MalformedHistory if the file has completions, but no calls. */
  constructor(readonly entries: Entries) {
    const refuse = (index: number): never => {
      throw new MalformedHistory(
        "there are completions, but no calls (:type :invoke): which operations overlapped cannot be known",
        entries.at(index).place,
      );
    };
    // Refuse a file that has an :ok or a :fail, but no call. The second `some` calls `refuse` for the first such entry.
    if (!entries.some(({ type }) => type === "invoke")) entries.some(({ type }) => type !== "info", refuse);

    const partners = new Int32Array(entries.length).fill(-1);
    const stretches = partners.slice();
    this.partners = partners;
    this.stretches = stretches;

    const pairing = new Pairing();
    for (let index = 0; index < entries.length; index++) {
      const process = entries.process(index);
      if (process === null) continue;
      const { type, function: name } = entries.shape(index);
      const client = pairing.clientOf(process);
      // The index of the call that this process has open, or -1.
      const { open } = client;
      // A call of a process that has an open one stays unpaired here. events.ts refuses the file for it later.
      if (type === "invoke" && open < 0) pairing.call(client, index);
      else if (type !== "invoke" && open >= 0) {
        // Only an :info, a dequeue or a drain can be indeterminate. That is tested first, because `entries.at` is slow.
        const isUnknown =
          (type === "info" || name === "dequeue" || name === "drain") && isIndeterminate(entries.at(index));
        // An indeterminate operation ends its stretch, unless it is a transaction.
        pairing.complete(client, isUnknown && stepsOfCall(entries.at(open)) === null);
        partners[open] = index;
        partners[index] = open;
      }
      stretches[index] = client.stretch;
    }

    this.processNumbers = pairing.finish();
    const { continued } = this.processNumbers;
    if (continued === null) return;
    const line = entries.line(stretches.indexOf(continued.stretch));
    this.warnings.push(
      `line ${line}: process ${continued.from} goes on after an indeterminate operation, from here on as process ${continued.to}`,
    );
  }

  /** The operation whose call has this index. */
  at(index: number): Call {
    const partner = this.partners[index] ?? -1;
    return { index, call: this.entries.at(index), completion: partner < 0 ? null : this.entries.at(partner) };
  }

  *[Symbol.iterator](): Generator<Call> {
    for (let index = 0; index < this.entries.length; index++) {
      const { type, isClient } = this.entries.shape(index);
      if (isClient && type === "invoke") yield this.at(index);
    }
  }
}
