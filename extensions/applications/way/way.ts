// The *way* of an id is all that Minos has seen happen to it, from its submit to its effects. A report draws the way of
// the id that a violation is about as a sequence diagram, beside the way of a healthy id:
//
//   client     api      db      relay    outside service
//     |-submit->|        |        |         |
//     |         |-INSERT>|        |         |
//     |         |        |<DELETE-|         |
//     |         |        |<COMMIT-|         |
//     - - - - - here the two ways part - - - -
//     |         |        |        |--POST--x|      Minos refused the call.
//
// This file has the data that the page carries, and what the page and the Markdown both derive from it.
import { plural } from "../../../reports/viewer/src/format.js";
import { subjectOfStatement } from "../requests/protocols/sql.js";

/** The lifelines that are no nodes. The name of a node has no spaces, so it cannot be one of these. */
export const clientLifeline = "the client";
export const serviceLifeline = "the outside service";

/** What Minos has done to a request or a call. */
export interface Interference {
  /** A clause for the diagram, such as "Minos dropped the answer". */
  readonly caption: string;
  /** A clause that follows the request in a sentence, such as "whose answer Minos dropped". */
  readonly clause: string;
  /** The message that did not get through as it should. Absent if both did. */
  readonly hits?: "request" | "answer";
}

export interface Step {
  /** A `request` goes to a node, and a `call` to the outside service, and a `webhook` back from there. An `event` is a fault, or an exit of a node. */
  readonly type: "submit" | "request" | "call" | "webhook" | "listing" | "log" | "event" | "repeat";
  readonly timeNs: number;
  /** A step with both ends is an arrow. Any other one is a note, on the lifeline `from` or across all of them. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly text: string;
  /** Equal for steps that do the same, whatever their ids and nodes are. */
  readonly kind: string;
  readonly answer?: string | undefined;
  /** Set if the step has ended in an error or without an answer. */
  readonly hasFailed?: boolean | undefined;
  readonly interference?: Interference | undefined;
  readonly idempotencyKey?: string | undefined;
  /** 1 if the step is or shows the id's first effect, 2 for the second one, and so on. */
  readonly effect?: number | undefined;
  /** Set if neither the request nor its transaction names the id, so that only its time and place tie it to the id. */
  readonly isInferred?: boolean | undefined;
  /** Set on a submit if Minos can read ids in the requests of the node that has got it. */
  readonly isAtTracedNode?: boolean | undefined;
  /** Set if Minos has aimed a hit of a cell at this step of this id. */
  readonly isHit?: boolean | undefined;
  /** For an event, the number of the fault that it tells. */
  readonly fault?: number | undefined;
  /** Set on the disturbed step that the story turns on. */
  readonly isDecisive?: boolean | undefined;
  /** Set if the diagram has no room for the step until the reader asks for all of them. */
  readonly isHidden?: boolean | undefined;
}

export interface Way {
  readonly id: string;
  /** What has become of the id, such as "lost effect" or "healthy". */
  readonly title: string;
  readonly steps: readonly Step[];
  /** The index of the first step after the two ways have parted. Null if there is no healthy way to compare with. */
  readonly partsAt: number | null;
  /** A few words below the last step, such as "No effect followed". */
  readonly ending: string;
}

export interface Ways {
  readonly failed: Way;
  /** A healthy id, or the second id of a violation that is about two. Null if the run has neither. */
  readonly other: Way | null;
  /** Sentences on how to read the diagrams, and on what they cannot show. */
  readonly notes: readonly string[];
  /** The numbers of the faults that the sentences about the failed way tell. */
  readonly toldFaults: readonly number[];
  /** The position in the matrix of the cell that has made the id fail, if one has. */
  readonly cell?: number | undefined;
}

/** Connects the figure of a story with its component in the viewer. */
export const waysId = "ways";

export const isArrow = ({ from, to }: Step): boolean => from !== undefined && to !== undefined;
export const isRepeatedEffect = ({ effect = 0 }: Step): boolean => effect > 1;
export const isDisturbed = ({ type, interference }: Step): boolean => type === "event" || interference !== undefined;

/** The lifelines in the order in which the id has reached them, with the outside service last. */
export function lifelinesOf(steps: readonly Step[]): readonly string[] {
  const names = new Set(steps.flatMap(({ from, to }) => [from ?? [], to ?? []].flat()));
  if (names.delete(serviceLifeline)) names.add(serviceLifeline);
  return [...names];
}

export const titleOfLifeline = (name: string): string => name.replace(/^the /, "");
export const titleOfEffect = (effect: number): string => (effect === 1 ? "effect" : `effect no. ${effect}`);

export type Row = Step | { readonly type: "parting" | "gap"; readonly text: string };

/** The rows of a diagram: its steps, the line at which the ways part, and one row for each series of hidden steps. */
export function rowsOf({ steps, partsAt }: Way, showsAll = false): readonly Row[] {
  const parting: Row = { type: "parting", text: "Here the two ways part" };
  const rows: Row[] = [];
  let hiddenCount = 0;

  for (const [index, step] of steps.entries()) {
    if (index === partsAt) rows.push(parting);
    if (showsAll || step.isHidden !== true) {
      rows.push(step);
      continue;
    }

    if (rows.at(-1)?.type === "gap") rows.pop();
    else hiddenCount = 0;
    hiddenCount += 1;
    rows.push({ type: "gap", text: plural(hiddenCount, "more step") });
  }
  return partsAt === steps.length ? [...rows, parting] : rows;
}

/** What a long SQL statement can best do without: the columns that it selects, and its longer parentheses. */
const dispensableParts = [/(?<=^select ).{20,}?(?= from )/i, /(?<=\()(?:[^()]|\([^()]*\)){16,}(?=\))/g];

/** Shortens a request so that its verb and its table or function remain, even if these alone exceed `maxLength`. */
export function abbreviated(text: string, maxLength: number): string {
  let short = text;
  for (const part of dispensableParts) if (short.length > maxLength) short = short.replace(part, "…");
  short = truncated(short, maxLength);

  const subject = subjectOfStatement(text);
  if (subject === undefined || short.includes(subject)) return short;
  if (text.startsWith(subject)) return `${subject} …`;

  const [verb] = text.split(" ", 1);
  return text.startsWith(`${verb} ${subject}`) ? `${verb} ${subject} …` : `${verb} … ${subject} …`;
}

export function truncated(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;

  const start = text.slice(0, maxLength);
  const wordEnd = start.lastIndexOf(" ");
  return wordEnd > maxLength / 2 ? `${start.slice(0, wordEnd)} …` : `${start}…`;
}
