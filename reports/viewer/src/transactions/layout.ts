// Lays out a counterexample of transactions. The boxes form a column, so a cycle of any length
// fits. Arrows join the conflicting steps: down on the right side, and back up on the left.
import { asWritten } from "../../../../history/canonical.js";
import type { Counterexample, Dependency, ShownTransaction } from "../../../../checker/index.js";
import type { JsonValue, MicroOperation } from "../../../../history/index.js";
import { textWidth, wrapped } from "../../../picture/shapes.js";
import { letter, plural } from "../format.js";
import { stepText, valueText } from "./steps.js";

export const linePx = 18;
const headPx = 46;
export const paddingPx = 12;
export const stepStyle = { size: 13, mono: true } as const;
export const proseStyle = { size: 13 } as const;
/** The picture folds further transactions into one box. */
export const boxesAtFirst = 8;

const gapPx = 26;
const boxWidthPx = 340;
/** In a narrower picture, the reasons stand between the boxes. */
const widePx = 760;

export interface Area {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export interface Paragraph extends Area {
  readonly lines: readonly string[];
}

export interface StepRow extends Paragraph {
  /** What matters about a read, such as "misses 7". */
  readonly note: string;
  /** An edge that begins or ends at this step, or that it proves. */
  readonly edge: Dependency | null;
}

export interface Box extends Area {
  /** Null for the box of the folded transactions. */
  readonly transaction: ShownTransaction | null;
  readonly rows: readonly StepRow[];
  /** What the box leaves out. */
  readonly footer: string;
}

export interface Arrow {
  readonly edge: Dependency;
  /** It leaves a box at `x`, runs along `turnX`, and returns to `x`. */
  readonly x: number;
  readonly turnX: number;
  readonly fromY: number;
  readonly toY: number;
  /** Its first line is free for a heading. */
  readonly label: Paragraph;
}

export interface CycleLayout {
  readonly boxes: readonly Box[];
  readonly arrows: readonly Arrow[];
  readonly captions: readonly Paragraph[];
  readonly height: number;
}

type Place = Omit<Area, "height">;
const bottomOf = ({ y, height }: Area): number => y + height;

function paragraph(text: string, place: Place): Paragraph {
  const lines = wrapped(text, place.width, proseStyle, 6);
  return { ...place, lines, height: lines.length * linePx };
}

function reasonOf({ transactions }: Counterexample, { from, kind, reason }: Dependency, place: Place): Paragraph {
  const { process, index } = transactions[from] ?? {};
  // The clock may contradict an order that follows from reads, so the labels name their source.
  const subjects = {
    rw: `Judging by the result, client ${process}`,
    ww: `In the key's order, client ${process}`,
    wr: `Client ${process}`,
    process: `Transaction ${index}`,
    realtime: `Client ${process}'s transaction`,
  };
  const text = paragraph(`${subjects[kind]} ${reason}.`, place);
  return { ...text, height: text.height + linePx + 6 };
}

function markOf({ transactions, edges }: Counterexample, position: number, step: number) {
  const leaving = edges.find(({ from, fromStep }) => from === position && fromStep === step);
  const arriving = edges.find(({ to, toStep }) => to === position && toStep === step);
  const written = (writer: number, write: number | null): string =>
    valueText(transactions[writer]?.steps[write ?? -1]?.[2] ?? null);
  const notes = [
    ...(arriving?.kind === "wr" ? [`sees ${written(arriving.from, arriving.fromStep)}`] : []),
    ...(leaving?.kind === "rw" ? [`misses ${written(leaving.to, leaving.toStep)}`] : []),
  ];
  const own = leaving ?? arriving;
  if (own !== undefined) return { note: notes.join(", "), edge: own };
  // A read of a list may be the evidence for an edge between two appends.
  const [action, key, answer] = transactions[position]?.steps[step] ?? [];
  const elements = action === "r" && Array.isArray(answer) ? answer.map(valueText) : [];
  for (const edge of edges.filter((one) => one.kind === "ww" && one.key === key)) {
    const first = written(edge.from, edge.fromStep);
    const second = written(edge.to, edge.toStep);
    if (elements.find((element) => element === first || element === second) === first)
      return { note: `${first} ${elements.includes(second) ? "before" : "without"} ${second}`, edge };
  }
  const writer = transactions.findIndex(({ steps }) =>
    steps.some((one) => one[0] === "w" && one[1] === key && one[2] === answer),
  );
  return { note: action === "r" && writer >= 0 ? `written by ${letter(writer)}` : "", edge: null };
}

/** The elements that the picture's transactions appended, or a value from nowhere. */
function elementsToKeep(example: Counterexample, [, key, list]: MicroOperation): readonly JsonValue[] {
  if (example.class === "garbage" && Array.isArray(list))
    return list.filter((element) => example.message.includes(` ${asWritten(element)} `));
  return example.transactions
    .flatMap(({ steps }) => steps)
    .filter(([action, other]) => action !== "r" && valueText(other) === valueText(key))
    .map(([, , value]) => value);
}

function boxOf(example: Counterexample, transaction: ShownTransaction, place: Place): Box {
  const room = place.width - 2 * paddingPx;
  let y = place.y + headPx;
  const rows = transaction.steps.map((step, at): StepRow => {
    const kept = elementsToKeep(example, step);
    const mark = markOf(example, example.transactions.indexOf(transaction), at);
    const lines = wrapped(stepText(step, transaction.outcome === "ok", kept), room, stepStyle, 6);
    const isNoteBelow = mark.note !== "" && textWidth(`${lines.at(-1)} ${mark.note}`, stepStyle) > room;
    const row = { ...place, ...mark, y, lines, height: (lines.length + Number(isNoteBelow)) * linePx + 8 };
    y = bottomOf(row) + 2;
    return row;
  });
  const footer = transaction.omittedSteps > 0 ? `and ${plural(transaction.omittedSteps, "other step")}` : "";
  return { ...place, transaction, rows, footer, height: y - place.y + (footer === "" ? 6 : linePx + 6) };
}

/** Sessions and real time order whole transactions, so their arrows meet the head of a box. */
function anchorY(box: Box | undefined, step: number | null): number {
  const row = box?.rows[step ?? -1];
  return row === undefined ? (box?.y ?? 0) + linePx : row.y + row.height / 2;
}

/** `between` has the labels that already stand between the boxes. */
function arrowsOf(
  example: Counterexample,
  edges: readonly Dependency[],
  boxes: readonly Box[],
  between: ReadonlyMap<Dependency, Paragraph>,
): readonly Arrow[] {
  const { x: margin = 0, width = 0 } = boxes[0] ?? {};
  const reach = Math.min(44, margin - 2);
  const freeY = { left: 0, right: 0 };
  return edges.map((edge, place) => {
    const side = edge.from < edge.to ? "right" : "left";
    const x = side === "right" ? margin + width : margin;
    // Neighbours may overlap in height or share a step, so their tracks and ends differ.
    const turnX = side === "right" ? x + reach * (place % 2 === 0 ? 1 : 0.7) : x - reach;
    const fromY = anchorY(boxes[edge.from] ?? boxes.at(-1), edge.fromStep) + 5;
    const toY = anchorY(boxes[edge.to] ?? boxes.at(-1), edge.toStep) - 5;
    const ends = { edge, x, turnX, fromY, toY };
    const placed = between.get(edge);
    if (placed !== undefined) return { ...ends, label: placed };
    const text = reasonOf(example, edge, {
      x: side === "right" ? x + reach + paddingPx : 0,
      y: 0,
      width: margin - reach - paddingPx,
    });
    const label = { ...text, y: Math.max(freeY[side], (fromY + toY - text.height) / 2) };
    freeY[side] = bottomOf(label) + paddingPx;
    return { ...ends, label };
  });
}

/** The number of transactions in the cycle; 0 if the edges form none. */
function cycleLength({ edges }: Counterexample): number {
  return edges.every(({ to }) => edges.some(({ from }) => from === to)) ? edges.length : 0;
}

/** Lays out the first `max` transactions in a picture that is `width` pixels wide. */
export function layOutCycle(example: Counterexample, width: number, max: number): CycleLayout {
  const isWide = width >= widePx;
  const boxWidth = Math.min(boxWidthPx, width - 52);
  const column = { x: (width - boxWidth) / 2, width: boxWidth };
  const edges = example.edges.filter(({ from, to }) => Math.min(from, to) < max);
  const inCycle = cycleLength(example);
  const boxes: Box[] = [];
  const captions: Paragraph[] = [];
  const between = new Map<Dependency, Paragraph>();
  let y = 2;
  const stack = <Placed extends Area>(area: Placed): Placed => {
    y = bottomOf(area) + (isWide ? gapPx : paddingPx);
    return area;
  };
  for (const [position, transaction] of example.transactions.slice(0, max + 1).entries()) {
    if (position === inCycle && inCycle > 0) {
      captions.push(stack(paragraph("Evidence for the order of the writes:", { ...column, y })));
      if (isWide) y -= linePx;
    }
    const footer = plural(example.transactions.length - max, "more transaction");
    const folded = { ...column, y, transaction: null, rows: [], footer, height: 30 };
    boxes.push(stack(position < max ? boxOf(example, transaction, { ...column, y }) : folded));
    for (const edge of isWide ? [] : edges)
      if (Math.min(edge.from, max) === position) between.set(edge, stack(reasonOf(example, edge, { ...column, y })));
  }
  const arrows = arrowsOf(example, edges, boxes, between);
  const height = Math.max(0, ...[...boxes, ...arrows.map(({ label }) => label)].map(bottomOf)) + 2;
  return { boxes, arrows, captions, height };
}

/** What the arrows prove together; empty if they form no cycle. */
export function conclusionOf(example: Counterexample): string {
  const length = cycleLength(example);
  if (length === 0) return "";
  const others = length > 5 ? ["B", "…", letter(length - 1)] : example.edges.slice(1).map(({ from }) => letter(from));
  return `A before ${others.join(" before ")} before A: no order of the transactions satisfies all arrows.`;
}
