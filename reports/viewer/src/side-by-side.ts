// Some violations are best shown as sequences that should agree, such as what two clients read from one log. The
// checker provides them as rows of cells (`SideBySide`). This file draws the rows below each other, and highlights the
// cells that are wrong or missing. The report and the exported pictures both use it.
import type { Cell, SideBySide } from "../../../checker/index.js";
import { fitted, mono, textShape, type Shape } from "../../picture/shapes.js";

const captionHeight = 22;
const labelHeight = 18;
const cellHeight = 40;
const rowHeight = labelHeight + cellHeight + 8;
const maxColumnWidth = 150;
const gap = 4;

export const sideBySideHeight = ({ rows }: SideBySide): number => captionHeight + rows.length * rowHeight;

/** The drawing, at most `width` pixels wide. */
export function sideBySideShapes({ caption, rows }: SideBySide, width: number): Shape[] {
  const columnWidth = Math.min(maxColumnWidth, width / Math.max(...rows.map(({ cells }) => cells.length)));
  const drawn = rows.flatMap(({ label, cells }, row) => {
    const y = captionHeight + row * rowHeight;
    return [
      textShape(0, y + 12, label, "text", { "font-size": 12, "font-weight": 600 }),
      ...cells.flatMap((cell, index) =>
        cell === null ? [] : drawCell(cell, 1 + index * columnWidth, y + labelHeight, columnWidth - gap),
      ),
    ];
  });
  return [textShape(0, 12, caption, "muted", { "font-size": 12 }), ...drawn];
}

function drawCell({ title, text, mark }: Cell, x: number, y: number, width: number): Shape[] {
  const border = {
    "stroke-width": mark === undefined ? 1 : 2,
    "stroke-dasharray": mark === "missing" ? "4 3" : "none",
  };
  const middle = x + width / 2;
  const centred = { "text-anchor": "middle" };
  return [
    {
      tag: "rect",
      attributes: { x, y, width, height: cellHeight, rx: 3, ...border },
      fill: mark === "wrong" ? "bad-soft" : "panel",
      stroke: mark === undefined ? "muted" : "bad",
    },
    textShape(middle, y + 15, fitted(title, width, { size: 11 }), "muted", { ...centred, "font-size": 11 }),
    textShape(middle, y + 32, fitted(text, width, { size: 13, mono: true }), "text", {
      ...centred,
      "font-size": 13,
      "font-family": mono,
    }),
  ];
}
