// Pairs each call with its completion. A process must stop after an unknown outcome, so its later
// operations get a new process number.
import { MalformedHistory } from "../malformed.js";
import { leavesUnknown, type Entry } from "./entry.js";

export interface Call {
  readonly call: Entry;
  /** Null: it never came. */
  readonly completion: Entry | null;
}

export interface Part {
  readonly entry: Entry;
  /** Differs from the entry's process if that continued after an unknown outcome. */
  readonly process: number | null;
  /** The operation of a client's event. Null if it has no call. */
  readonly operation: Call | null;
}

export interface Calls {
  readonly parts: readonly Part[];
  readonly warnings: readonly string[];
  /** Returns a new process number that the file does not use. */
  readonly nextProcess: (of: number) => number;
}

/** Throws MalformedHistory where nothing was called. */
export function callsOf(entries: readonly Entry[]): Calls {
  const completion = entries.find(({ process, type }) => process !== null && type !== "info");
  if (completion !== undefined && entries.every(({ process, type }) => process === null || type !== "invoke"))
    throw new MalformedHistory(
      "there are completions, but no calls (:type :invoke): which operations overlapped cannot be known",
      completion.place,
    );
  const numbers = new Numbers(entries.map(({ process }) => process ?? 0));
  const ended = new Set<number>();
  const names = new Map<number, number>();
  const open = new Map<number, number>();
  const parts: { entry: Entry; process: number | null; operation: Call | null }[] = [];
  let reused: { readonly entry: Entry; readonly process: number } | null = null;
  for (const entry of entries) {
    const { process, type } = entry;
    if (process === null) {
      parts.push({ entry, process: null, operation: null });
      continue;
    }
    if (type === "invoke") {
      if (ended.delete(process)) {
        names.set(process, numbers.next(process));
        reused ??= { entry, process: names.get(process) ?? process };
      }
      // A later check rejects a second call of a busy process.
      if (!open.has(process)) open.set(process, parts.length);
      parts.push({ entry, process: names.get(process) ?? process, operation: { call: entry, completion: null } });
      continue;
    }
    const at = open.get(process);
    const call = at === undefined ? undefined : parts[at];
    open.delete(process);
    if (call !== undefined && leavesUnknown(entry)) ended.add(process);
    const operation = call === undefined ? null : { call: call.entry, completion: entry };
    if (call !== undefined) call.operation = operation;
    parts.push({ entry, process: names.get(process) ?? process, operation });
  }
  const warnings =
    reused === null
      ? []
      : [
          `line ${reused.entry.place.line}: process ${reused.entry.process ?? ""} goes on after an operation of unknown outcome, from here on as process ${reused.process}`,
        ];
  return { parts, warnings, nextProcess: (of) => numbers.next(of) };
}

/** Numbers new processes after their origin: process 3 continues as 1003, then as 2003. */
export class Numbers {
  readonly #step: number;
  readonly #used = new Map<number, number>();
  constructor(processes: readonly number[]) {
    const greatest = processes.reduce((most, process) => Math.max(most, process), 0);
    this.#step = 10 ** Math.max(3, String(greatest).length);
  }
  next(process: number): number {
    const own = process % this.#step;
    const times = (this.#used.get(own) ?? 0) + 1;
    this.#used.set(own, times);
    return own + times * this.#step;
  }
}
