// A shrunk run on the terminal: its operations and faults, in the order of their starts.
import { faultSpans } from "../checker/index.js";
import type { SimulatedRun } from "../run/index.js";
import { callText } from "./explanation-text.js";
import { visible } from "./visible.js";

/** A longer run needs the report. */
const maxLines = 24;

const seconds = (ns: number | null): string => (ns === null ? "…" : (ns / 1e9).toFixed(3)).padStart(6);

export function caseLines({ events, history }: Pick<SimulatedRun, "events" | "history">): readonly string[] {
  const ends = new Map(faultSpans(events).map(({ fault, healRequested }) => [fault, healRequested]));
  const faults = events.flatMap((event) =>
    event.type === "fault" && event.words !== undefined
      ? { fromNs: event.time, toNs: ends.get(event.fault) ?? null, text: `fault: ${event.words.begins}` }
      : [],
  );
  const operations = history.operationList().map((operation) => {
    const { callNs, returnNs, node, key } = operation;
    const where = key === null ? node : `${node}, key ${JSON.stringify(key)}`;
    return { fromNs: callNs, toNs: returnNs, text: `${where}: ${callText(operation)}` };
  });
  const all = [...faults, ...operations].toSorted((one, other) => one.fromNs - other.fromNs);
  if (all.length > maxLines) return [];
  return all.map(({ fromNs, toNs, text }) => `  ${seconds(fromNs)} to ${seconds(toNs)} s  ${visible(text)}`);
}
