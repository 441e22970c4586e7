// Draws a cycle of transactions that `layout.ts` has laid out, for the report and for exported pictures. Each
// transaction is a box with a letter and its steps (its reads and writes). Each dependency is an arrow, with a sentence
// that gives its reason.
import { fitted, mono, textWidth, textShape, type Ink, type Shape } from "../../../reports/picture/shapes.js";
import { duration, letter, seconds } from "../../../reports/viewer/src/format.js";
import type { NamedOperation } from "../../../reports/viewer/src/run.js";
import { linePx, nameOfTransaction, paddingPx, proseStyle, stepStyle } from "./layout.js";
import type { Arrow, Box, CycleLayout, Paragraph, StepRow } from "./layout.js";
import type { Dependency, ShownTransaction } from "../counterexample.js";

/** Where and when an operation ran, on the page's clock. */
type NodeAndTimes = Pick<NamedOperation, "node" | "callNs" | "endNs">;

/** The colours that the arrows take in turn: red, blue, green and violet. Their names have no meaning here. */
const arrowInks = ["bad", "put", "good", "unsure"] as const;

/** An arrow shares its colour with the two steps that it joins. An arrow between whole transactions is grey. */
function inkOf({ from, fromStep }: Dependency): Ink {
  return fromStep === null ? "muted" : (arrowInks[from % arrowInks.length] ?? "bad");
}

/** The word and the colour for each outcome of a transaction. */
const outcomeStyles = { ok: ["committed", "muted"], fail: ["failed", "bad"], info: ["indeterminate", "info"] } as const;
const bold = { "font-weight": 700 };
const small = { "font-size": 12 };
const atEnd = { "text-anchor": "end" };
const centred = { "text-anchor": "middle" };

function linesOf({ x, y, lines }: Pick<Paragraph, "x" | "y" | "lines">, fill: Ink, attributes?: Shape["attributes"]) {
  return lines.map((line, index) => textShape(x, y + 13 + index * linePx, line, fill, attributes));
}

/** A disc with the letter of the transaction at this position. */
function badge(x: number, y: number, position: number): Shape[] {
  return [
    { tag: "circle", attributes: { cx: x, cy: y, r: 10 }, fill: "text" },
    textShape(x, y + 4, letter(position), "panel", { ...bold, ...centred, "font-size": position < 26 ? 12 : 9 }),
  ];
}

function drawStep({ x, y, width, height, lines, note, edge }: StepRow): Shape[] {
  const text = linesOf({ x: x + paddingPx, y: y + 4, lines }, "text", {
    "font-family": mono,
    "font-size": stepStyle.size,
  });
  const ink = edge === null ? "muted" : inkOf(edge);
  const shortNote = fitted(note, width - 2 * paddingPx, stepStyle);
  return [
    { tag: "rect", attributes: { x, y, width, height, "fill-opacity": edge === null ? 0 : 0.1 }, fill: ink },
    ...text,
    textShape(x + width - paddingPx, y + height - 9, shortNote, ink, { ...bold, ...small, ...atEnd }),
  ];
}

function drawBoxHeader(
  { x, y, width }: Box,
  transaction: ShownTransaction,
  { node, callNs, endNs }: NodeAndTimes,
): Shape[] {
  const [outcome, ink] = outcomeStyles[transaction.outcome];
  const onNode = node === null ? "" : ` on ${node}`;
  const who = `Client ${transaction.process}${onNode}`;
  const took = endNs === null || transaction.outcome === "info" ? "" : `, took ${duration(endNs - callNs)}`;
  const when = transaction.callNs === null ? "" : ` at ${seconds(callNs)}${took}`;

  return [
    textShape(x + 38, y + 20, fitted(who, width - 56 - textWidth(outcome, proseStyle), { size: 14 }), "text", bold),
    textShape(x + width - paddingPx, y + 20, outcome, ink, { ...small, ...atEnd, ...(ink === "muted" ? {} : bold) }),
    textShape(x + 38, y + 37, fitted(`${nameOfTransaction(transaction)}${when}`, width - 42, { size: 11 }), "muted", {
      "font-size": 11,
    }),
  ];
}

function drawArrow({ edge, x, turnX, fromY, toY, label }: Arrow): Shape[] {
  const ink = inkOf(edge);
  // `bend` is the radius of the arrow's two corners. It is positive for an arrow on the right of the boxes, which first
  // goes right and then down, and negative for one on the left, which goes left and then up. So one sign serves for
  // both the horizontal and the vertical direction.
  const bend = Math.sign(turnX - x) * 9;
  const line = `M${x},${fromY} H${turnX - bend} q${bend},0 ${bend},${bend} V${toY - bend} q0,${bend} ${-bend},${bend} H${x + bend}`;

  // A label to the left of its arrow is right-aligned.
  const isLeft = label.x + label.width < Math.min(x, turnX) && bend < 0;
  const textX = isLeft ? label.x + label.width : label.x;
  // The x of the word "before" in the heading "A before B".
  const middle = textX + (isLeft ? -50 : 50);

  return [
    { tag: "path", attributes: { d: line, "stroke-width": 2 }, stroke: ink },
    { tag: "path", attributes: { d: `M${x},${toY} l${bend * 1.3},-6 v12 z` }, fill: ink },
    ...badge(middle - 40, label.y + 10, edge.from),
    textShape(middle, label.y + 14, "before", ink, { ...bold, ...centred }),
    ...badge(middle + 40, label.y + 10, edge.to),
    ...linesOf({ ...label, x: textX, y: label.y + linePx + 6 }, "text", isLeft ? atEnd : {}),
  ];
}

/** All shapes of the picture. `lookUp` says where and when the transaction with an index ran. */
export function drawCycle(
  { boxes, arrows, captions }: CycleLayout,
  lookUp: (operation: number) => NodeAndTimes,
): readonly Shape[] {
  const drawBox = (box: Box, position: number): Shape[] => {
    const { x, y, width, height, transaction, rows, footer } = box;
    return [
      { tag: "rect", attributes: { x, y, width, height, rx: 7 }, stroke: "muted" },
      ...(transaction === null
        ? []
        : [...badge(x + 20, y + 22, position), ...drawBoxHeader(box, transaction, lookUp(transaction.index))]),
      ...rows.flatMap(drawStep),
      textShape(x + paddingPx, y + height - 10, footer, "muted", small),
    ];
  };

  return [
    ...boxes.flatMap(drawBox),
    ...arrows.flatMap(drawArrow),
    ...captions.flatMap((caption) => linesOf(caption, "muted")),
  ].filter(({ text }) => text !== "");
}
