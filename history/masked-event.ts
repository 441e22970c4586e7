// Masks an event on its way into a file. The history in memory keeps the original, so no mask can change what the
// checkers, a user's rule or the list of known bugs see.
import { brokenContract, noProcess, noReply, notSent } from "./broken-contract.js";
import type { CompleteEvent, HistoryEvent } from "./event.js";
import { foundQueueEmpty } from "./meaning/records.js";
import { redacted, redactedValue } from "./withheld-values.js";

/** The beginnings of errors that are codes of the history format. A stored history needs them to be judged again. */
const errorCodes = [...Object.values(brokenContract), noProcess, noReply, notSent];

function withMaskedError(event: CompleteEvent): CompleteEvent {
  const { error } = event;
  if (error === undefined || foundQueueEmpty("queue", event.type, event)) return event;

  const code = errorCodes.find((beginning) => error.startsWith(beginning)) ?? "";
  return { ...event, error: code + redacted(error.slice(code.length)) };
}

/** An event as files hold it. The keys and values of operations stay, because they are what a verdict is about. */
export function maskedEvent(event: HistoryEvent): HistoryEvent {
  if (event.type === "header" || event.type === "invoke") return event;
  return "process" in event ? withMaskedError(event) : redactedValue(event);
}
