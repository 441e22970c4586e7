// Turns operations into events in time order. Ties come in any order that sequential clients allow,
// and indeterminate outcomes come late or never.
import type { Random } from "../../common/index.js";
import {
  History,
  type CompleteEvent,
  type HistoryEvent,
  type InvokeEvent,
  type Operation,
} from "../../history/index.js";

interface Draft {
  readonly time: number;
  readonly tie: number;
  readonly event: InvokeEvent | CompleteEvent;
}

export function eventsOf(operations: readonly Operation[], random: Random): readonly HistoryEvent[] {
  const drafts: Draft[] = [];
  for (const operation of operations) {
    const { process, function: name, key, input, output, outcome, callNs, returnNs } = operation;
    const tie = random.unit();
    const invoke: InvokeEvent = {
      type: "invoke",
      time: callNs,
      process,
      thread: process,
      node: null,
      function: name,
      key,
      input,
    };
    drafts.push({ time: callNs, tie, event: invoke });
    if (outcome === "info" && random.chance(0.5)) continue;
    const time = returnNs ?? callNs + random.integer(0, 12);
    const complete: CompleteEvent = { type: outcome, time, process, function: name, key, output };
    // Never before its own call.
    drafts.push({ time, tie: time === callNs ? tie + random.unit() : random.unit(), event: complete });
  }
  drafts.sort((left, right) => left.time - right.time || left.tie - right.tie);
  return drafts.map(({ event }) => event);
}

/** The history of these operations and other events. Its indices follow the order of the calls. */
export function historyOf(operations: readonly Operation[], others: readonly HistoryEvent[] = []): History {
  const events = operations.flatMap((operation): HistoryEvent[] => {
    const { process, function: name, key, input, output, outcome, error, node, callNs, returnNs } = operation;
    const about = { process, function: name, key };
    const call: InvokeEvent = { type: "invoke", time: Math.round(callNs), thread: process, node, input, ...about };
    if (operation.returnEvent === null) return [call];
    return [
      call,
      { type: outcome, time: Math.round(returnNs ?? callNs), output, ...about, ...(error === null ? {} : { error }) },
    ];
  });
  const timeOf = (event: HistoryEvent): number => (event.type === "header" ? -1 : event.time);
  return History.of([...others, ...events].sort((left, right) => timeOf(left) - timeOf(right)));
}
