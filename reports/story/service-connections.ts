// Says what a fault did to the connections between services, as in "Minos dropped 9 answers on the connections from api
// and worker to db for 2.00 s (at INSERT and COMMIT, among others)".
import type { BrokenRequests } from "../../history/index.js";
import { byName } from "../order.js";
import type { FaultSpan } from "../viewer/src/faults.js";
import { plural } from "../viewer/src/format.js";
import { listed } from "./phrases.js";
import { hasRow, specsOf, type BuiltInKind } from "./specs.js";

/** What each kind of fault has done a number of times. Each phrase ends in the word "connections". */
const deeds = {
  "lost-answers": (count) => `dropped ${plural(count, "answer")} on the connections`,
  "closed-connections": (count) => `closed ${count} of the connections`,
  "late-requests": (count) => `let ${plural(count, "request")} arrive late on the connections`,
  "silent-connections": (count) => `let ${plural(count, "request")} meet a silence on the connections`,
} satisfies { readonly [Kind in BuiltInKind]?: (count: number) => string };

/** The breaks that the fault's latest evidence lists. */
function breaksOf({ record }: FaultSpan): readonly BrokenRequests[] {
  const lists = record.evidence.map(({ evidence }) => evidence.broken_requests);
  return lists.findLast((list) => list !== undefined) ?? [];
}

/** The verb of a statement or a command. A login has none, and neither has a request that Minos cannot read. */
const commandOf = (kind: string): string | undefined => /^(?:[A-Z]+|\w+\.\w+)\b/.exec(kind)?.[0];

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted(byName);

/**
 * The phrase for faults that are told as one, or undefined unless all have `of: services`. `nodes` names their targets,
 * and `lasting` their length.
 */
export function serviceConnectionsPhrase(
  faults: readonly FaultSpan[],
  parts: { nodes: string; lasting: string },
): string | undefined {
  const [fault] = faults;
  if (fault === undefined) return undefined;
  const { kind } = fault.record;
  if (!hasRow(deeds, kind) || specsOf(faults, kind).some(({ of }) => of !== "services")) return undefined;

  const breaks = breaksOf(fault);
  const count = breaks.reduce((sum, alike) => sum + alike.count, 0);
  if (count === 0) return `reset the connections of the other services to ${parts.nodes}`;

  const ends = breaks.map(({ link }) => link.split(">"));
  const callers = distinct(ends.map(([from = ""]) => from));
  const callees = distinct(ends.map(([, to = ""]) => to));
  const phrase = `${deeds[kind](count)} from ${listed(callers)} to ${listed(callees)} ${parts.lasting}`;

  const commands = distinct(breaks.flatMap(({ kind: request = "" }) => commandOf(request) ?? []));
  if (commands.length === 0) return phrase;
  const hasOthers = breaks.some(({ kind: request = "" }) => commandOf(request) === undefined);
  return `${phrase} (at ${listed(commands)}${hasOthers ? ", among others" : ""})`;
}
