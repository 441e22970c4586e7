// Lays out the counterexample of an isolation anomaly, which is usually a cycle of transactions. Each transaction is a
// box that lists its steps (its reads and writes). The boxes form one column, so that a cycle of any length fits.
// Arrows join the steps that conflict: they lead down on the right side, and back up on the left.
//
//        ┌► A  read x = 1   ─┐
//        │                   │  A comes before B, because …
//        └─ B  write x = 2  ◄┘
//
// The kinds of dependency are Adya's: `wr` (a read saw a write), `ww` (a write replaced another), and `rw` (a read
// missed a later write). `process` and `realtime` order whole transactions.
import { asWritten, isSameJson } from "../../../history/canonical.js";
import type { JsonValue, MicroOperation } from "../../../history/index.js";
import { textWidth, wrapped } from "../../../reports/picture/shapes.js";
import { letter, plural } from "../../../reports/viewer/src/format.js";
import { formatterOf } from "../../../reports/viewer/src/steps.js";
import type { Counterexample, Dependency, ShownTransaction } from "../counterexample.js";

/** The height of a line of text. */
export const linePx = 18;
/** The height of a box's header. */
const headPx = 46;
export const paddingPx = 12;
export const stepStyle = { size: 13, mono: true } as const;
export const proseStyle = { size: 13 } as const;
/** At first the picture shows this many transactions, and folds the rest into one box. */
export const initialBoxCount = 8;

const gapPx = 26;
const boxWidthPx = 340;
/** In a picture narrower than this, the arrows' labels have no room at the sides, and stand between the boxes. */
const minWidePx = 760;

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
  /** A dependency that begins or ends at this step, or that this step proves. The step takes its colour. */
  readonly edge: Dependency | null;
}

export interface Box extends Area {
  /** Null for the box of the folded transactions. */
  readonly transaction: ShownTransaction | null;
  readonly rows: readonly StepRow[];
  /** A line about what the box leaves out, such as "and 3 other steps". */
  readonly footer: string;
}

export interface Arrow {
  readonly edge: Dependency;
  /** The arrow leaves its box at (`x`, `fromY`), runs vertically along `turnX`, and ends at (`x`, `toY`). */
  readonly x: number;
  readonly turnX: number;
  readonly fromY: number;
  readonly toY: number;
  /** The reason for the arrow. The first line of this area stays free for the heading "A before B". */
  readonly label: Paragraph;
}

export interface CycleLayout {
  readonly boxes: readonly Box[];
  readonly arrows: readonly Arrow[];
  readonly captions: readonly Paragraph[];
  readonly height: number;
}

/** Where an area begins and how wide it is. Its content decides its height. */
type Placement = Omit<Area, "height">;
const bottomOf = ({ y, height }: Area): number => y + height;

function paragraph(text: string, placement: Placement): Paragraph {
  const lines = wrapped(breakable(text, placement.width), placement.width, proseStyle, 9);
  return { ...placement, lines, height: lines.length * linePx };
}

/** Names a transaction by its place in its file, or else by its number in the run's history. */
export const nameOfTransaction = ({ index, place }: ShownTransaction): string => place ?? `transaction ${index}`;

/** The label of an arrow: a sentence that says why one transaction comes before another, and room for a heading. */
function reasonOf(
  { transactions }: Counterexample,
  { from, kind, reason }: Dependency,
  placement: Placement,
): Paragraph {
  const { process, index, place } = transactions[from] ?? {};
  // An `rw` or `ww` dependency follows from the values that were read, so it may put a transaction first that ran later
  // by the clock. To avoid confusing the reader, their sentences begin with what the order is based on.
  const subjects = {
    rw: `Judging by the result, client ${process}`,
    ww: `In the key's order, client ${process}`,
    wr: `Client ${process}`,
    process: place === undefined ? `Transaction ${index}` : `The transaction at ${place}`,
    realtime: `Client ${process}'s transaction`,
  };
  const text = paragraph(`${subjects[kind]} ${reason}.`, placement);
  return { ...text, height: text.height + linePx + 6 };
}

/** Finds the note and the dependency for one step of the transaction at `position`. A step is [action, key, value]. */
function annotateStep(
  { transactions, edges }: Counterexample,
  position: number,
  step: number,
  valueText: (value: JsonValue) => string,
): Pick<StepRow, "note" | "edge"> {
  const leaving = edges.find(({ from, fromStep }) => from === position && fromStep === step);
  const arriving = edges.find(({ to, toStep }) => to === position && toStep === step);
  // The value that the transaction at the position `writer` wrote in its step with the index `write`.
  const writtenValueText = (writer: number, write: number | null): string =>
    valueText(transactions[writer]?.steps[write ?? -1]?.[2] ?? null);

  const notes = [
    ...(arriving?.kind === "wr" ? [`sees ${writtenValueText(arriving.from, arriving.fromStep)}`] : []),
    ...(leaving?.kind === "rw" ? [`misses ${writtenValueText(leaving.to, leaving.toStep)}`] : []),
  ];
  const edgeAtStep = leaving ?? arriving;
  if (edgeAtStep !== undefined) return { note: notes.join(", "), edge: edgeAtStep };

  // A read of a list proves the order of two appends (a `ww` edge) if it shows the first element before the second,
  // or without the second.
  const [action, key, answer] = transactions[position]?.steps[step] ?? [];
  const elements = action === "r" && Array.isArray(answer) ? answer.map(valueText) : [];
  for (const edge of edges.filter((dependency) => dependency.kind === "ww" && isSameJson(dependency.key, key))) {
    const first = writtenValueText(edge.from, edge.fromStep);
    const second = writtenValueText(edge.to, edge.toStep);
    if (elements.find((element) => element === first || element === second) === first)
      return { note: `${first} ${elements.includes(second) ? "before" : "without"} ${second}`, edge };
  }

  // No arrow concerns this step. If it is a read, the note names the transaction that wrote its value.
  const writer = transactions.findIndex(({ steps }) =>
    steps.some(
      ([stepAction, stepKey, value]) => stepAction === "w" && isSameJson(stepKey, key) && isSameJson(value, answer),
    ),
  );
  return { note: action === "r" && writer >= 0 ? `written by ${letter(writer)}` : "", edge: null };
}

/**
 * The elements that must stay visible when a long list in a read is shortened: those that the picture's transactions
 * wrote to this key. An anomaly of the class `garbage` is a read of values that nobody wrote. For that class, the
 * result is those values, which are recognised by their appearing in the anomaly's message.
 */
function elementsToKeep(example: Counterexample, [, key, list]: MicroOperation): readonly JsonValue[] {
  if (example.class === "garbage" && Array.isArray(list))
    return list.filter((element) => example.message.includes(` ${asWritten(element)} `));
  return example.transactions
    .flatMap(({ steps }) => steps)
    .filter(([action, stepKey]) => action !== "r" && isSameJson(stepKey, key))
    .map(([, , value]) => value);
}

/** Puts spaces into the words that are longer than a line, so that they are wrapped and not cut. */
function breakable(text: string, widthPx: number): string {
  const lettersPerLine = Math.max(8, Math.floor(widthPx / textWidth("m", stepStyle)) - 1);
  return text.replaceAll(new RegExp(`\\S{${lettersPerLine}}(?=\\S)`, "gu"), "$& ");
}

function boxOf(example: Counterexample, transaction: ShownTransaction, placement: Placement): Box {
  const textWidthPx = placement.width - 2 * paddingPx;
  const { stepText, valueText } = formatterOf(example.transactions.flatMap(({ steps }) => steps));
  let y = placement.y + headPx;
  const rows = transaction.steps.map((step, index): StepRow => {
    const kept = elementsToKeep(example, step);
    const annotation = annotateStep(example, example.transactions.indexOf(transaction), index, valueText);
    const lines = wrapped(
      breakable(stepText(step, transaction.outcome === "ok", kept), textWidthPx),
      textWidthPx,
      stepStyle,
      8,
    );
    const isNoteBelow =
      annotation.note !== "" && textWidth(`${lines.at(-1)} ${annotation.note}`, stepStyle) > textWidthPx;
    const row = { ...placement, ...annotation, y, lines, height: (lines.length + Number(isNoteBelow)) * linePx + 8 };
    y = bottomOf(row) + 2;
    return row;
  });

  const footer = transaction.omittedSteps > 0 ? `and ${plural(transaction.omittedSteps, "other step")}` : "";
  return { ...placement, transaction, rows, footer, height: y - placement.y + (footer === "" ? 6 : linePx + 6) };
}

/**
 * The y at which an arrow meets a box: the middle of a step. `step` is null for the dependencies `process` and
 * `realtime`, which order whole transactions, and their arrows meet the box's header.
 */
function anchorY(box: Box | undefined, step: number | null): number {
  const row = box?.rows[step ?? -1];
  return row === undefined ? (box?.y ?? 0) + linePx : row.y + row.height / 2;
}

/** Routes the arrows. In a narrow picture, `inlineLabels` has their reasons, which already stand between the boxes. */
function arrowsOf(
  example: Counterexample,
  edges: readonly Dependency[],
  boxes: readonly Box[],
  inlineLabels: ReadonlyMap<Dependency, Paragraph>,
): readonly Arrow[] {
  const margin = boxes[0]?.x ?? 0;
  const width = boxes[0]?.width ?? 0;
  // How far from the boxes the vertical part of an arrow runs.
  const trackOffset = Math.min(44, margin - 2);
  // On each side, the y below the last label, where the next one may begin.
  const freeY = { left: 0, right: 0 };

  return edges.map((edge, index) => {
    const side = edge.from < edge.to ? "right" : "left";
    const x = side === "right" ? margin + width : margin;
    // Two consecutive arrows may overlap in height, or meet the same step. So their vertical parts alternate between
    // two distances from the boxes, and an arrow leaves 5 pixels below a step's middle and arrives 5 pixels above it.
    const turnX = side === "right" ? x + trackOffset * (index % 2 === 0 ? 1 : 0.7) : x - trackOffset;
    const fromY = anchorY(boxes[edge.from] ?? boxes.at(-1), edge.fromStep) + 5;
    const toY = anchorY(boxes[edge.to] ?? boxes.at(-1), edge.toStep) - 5;
    const ends = { edge, x, turnX, fromY, toY };

    const placed = inlineLabels.get(edge);
    if (placed !== undefined) return { ...ends, label: placed };
    const text = reasonOf(example, edge, {
      x: side === "right" ? x + trackOffset + paddingPx : 0,
      y: 0,
      width: margin - trackOffset - paddingPx,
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

/** Lays out the first `maxBoxes` transactions, and one box for all others, in a picture that is `width` pixels wide. */
export function layOutCycle(example: Counterexample, width: number, maxBoxes: number): CycleLayout {
  const isWide = width >= minWidePx;
  const boxWidth = Math.min(boxWidthPx, width - 52);
  const column = { x: (width - boxWidth) / 2, width: boxWidth };
  const edges = example.edges.filter(({ from, to }) => Math.min(from, to) < maxBoxes);
  const cycleSize = cycleLength(example);
  const boxes: Box[] = [];
  const captions: Paragraph[] = [];
  const inlineLabels = new Map<Dependency, Paragraph>();
  let y = 2;

  /** Moves `y` below an area that has just been placed. */
  const advanceBelow = <Placed extends Area>(area: Placed): Placed => {
    y = bottomOf(area) + (isWide ? gapPx : paddingPx);
    return area;
  };
  for (const [position, transaction] of example.transactions.slice(0, maxBoxes + 1).entries()) {
    // The transactions after the cycle are not part of it. They only read the lists that prove the order of its writes.
    if (position === cycleSize && cycleSize > 0) {
      captions.push(advanceBelow(paragraph("Evidence for the order of the writes:", { ...column, y })));
      if (isWide) y -= linePx;
    }
    const footer = plural(example.transactions.length - maxBoxes, "more transaction");
    const folded = { ...column, y, transaction: null, rows: [], footer, height: 30 };
    boxes.push(advanceBelow(position < maxBoxes ? boxOf(example, transaction, { ...column, y }) : folded));
    for (const edge of isWide ? [] : edges)
      if (Math.min(edge.from, maxBoxes) === position)
        inlineLabels.set(edge, advanceBelow(reasonOf(example, edge, { ...column, y })));
  }

  const arrows = arrowsOf(example, edges, boxes, inlineLabels);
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
