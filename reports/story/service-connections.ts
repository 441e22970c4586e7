// Says what a fault did to the connections between services, as in "Minos dropped 9 answers on the connections from api
// and worker to db for 2.00 s (at INSERT and COMMIT, among others)".
import { fieldOf, type BrokenRequests } from "../../history/index.js";
import { byName } from "../order.js";
import type { FaultSpan } from "../viewer/src/faults.js";
import { plural } from "../viewer/src/format.js";
import { listed } from "./phrases.js";

/** What each kind of fault has done a number of times. Each phrase ends in the word "connections". */
const deeds: Readonly<Record<string, (count: number) => string>> = {
  "lost-answers": (count) => `dropped ${plural(count, "answer")} on the connections`,
  "closed-connections": (count) => `closed ${count} of the connections`,
  "late-requests": (count) => `let ${plural(count, "request")} arrive late on the connections`,
  "silent-connections": (count) => `let ${plural(count, "request")} meet a silence on the connections`,
};

/** The breaks that the fault's latest evidence lists. */
function breaksOf({ record }: FaultSpan): readonly BrokenRequests[] {
  const lists = record.evidence.map(({ evidence }) => fieldOf(evidence, "broken_requests"));
  return (lists.findLast(Array.isArray) ?? []) as readonly BrokenRequests[];
}

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted(byName);

/** `nodes` names the fault's targets, and `lasting` its length. */
export function serviceConnectionsPhrase(fault: FaultSpan, parts: { nodes: string; lasting: string }): string {
  const breaks = breaksOf(fault);
  const count = breaks.reduce((sum, alike) => sum + alike.count, 0);
  const deed = deeds[fault.record.kind]?.(count);
  if (count === 0 || deed === undefined) return `reset the connections of the other services to ${parts.nodes}`;

  const ends = breaks.map(({ link }) => link.split(">"));
  const callers = distinct(ends.map(([from = ""]) => from));
  const callees = distinct(ends.map(([, to = ""]) => to));
  const phrase = `${deed} from ${listed(callers)} to ${listed(callees)} ${parts.lasting}`;

  const commands = distinct(breaks.flatMap(({ command }) => command ?? []));
  if (commands.length === 0) return phrase;
  const hasOthers = breaks.some(({ command }) => command === undefined);
  return `${phrase} (at ${listed(commands)}${hasOthers ? ", among others" : ""})`;
}
