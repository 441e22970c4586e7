// Gives each entry its operation and its process number.
import { MalformedHistory } from "../malformed.js";
import { leavesUnknown, type Entry } from "./entry.js";
import { Pairing, type Numbered } from "./pairing.js";
import { stepsOfCall } from "./steps.js";
import { guardLimits } from "../read-file.js";

export interface Call {
  readonly call: Entry;
  /** Null: it never came. */
  readonly completion: Entry | null;
}

export interface Part {
  readonly entry: Entry;
  /** Differs from the entry's process if that continued after an indeterminate operation. */
  readonly process: number | null;
  /** The operation of a client's event. Null if it has no call. */
  readonly operation: Call | null;
}

export interface Calls extends Pick<Numbered, "nextProcess"> {
  readonly parts: readonly Part[];
  readonly warnings: readonly string[];
}

/** Throws MalformedHistory where nothing was called. */
export function callsOf(entries: readonly Entry[]): Calls {
  const completion = entries.find(({ process, type }) => process !== null && type !== "info");
  if (completion !== undefined && entries.every(({ process, type }) => process === null || type !== "invoke"))
    throw new MalformedHistory(
      "there are completions, but no calls (:type :invoke): which operations overlapped cannot be known",
      completion.place,
    );
  const pairing = new Pairing();
  const parts: { entry: Entry; session: number; process: number | null; operation: Call | null }[] = [];
  for (const entry of entries) {
    guardLimits();
    const { process, type } = entry;
    if (process === null) {
      parts.push({ entry, session: -1, process, operation: null });
      continue;
    }
    const client = pairing.clientOf(process);
    const open = client.open < 0 ? undefined : parts[client.open];
    let operation: Call | null = null;
    if (type === "invoke") {
      // A later check rejects a second call of a busy process.
      if (open === undefined) pairing.call(client, parts.length);
      operation = { call: entry, completion: null };
    } else if (open !== undefined) {
      pairing.complete(client, leavesUnknown(entry) && stepsOfCall(open.entry) === null);
      operation = open.operation = { call: open.entry, completion: entry };
    }
    parts.push({ entry, session: client.session, process, operation });
  }
  const { processes, continued, nextProcess } = pairing.finish();
  for (const part of parts) part.process = processes[part.session] ?? part.process;
  if (continued === null) return { parts, warnings: [], nextProcess };
  const line = parts.find(({ session }) => session === continued.session)?.entry.place.line ?? 0;
  const warning = `line ${line}: process ${continued.from} goes on after an indeterminate operation, from here on as process ${continued.to}`;
  return { parts, warnings: [warning], nextProcess };
}
