// The part of an exported picture that shows the core of a violation: the few operations that contradict each other.
// The drawing is that of the section "Why" of the report, below a heading that explains the arrows.
import { asWritten } from "../../history/index.js";
import { isAboutKey } from "../verdict-labels.js";
import { coreOperations } from "../viewer/src/core.js";
import { coreHeight, coreShapes } from "../viewer/src/core-drawing.js";
import type { Run } from "../viewer/src/run.js";
import { colours, fitted, svgOf, text } from "./shapes.js";

/** At most this many operations are drawn, because more would make the picture unreadable. The report shows all. */
const operationsShown = 9;
const headingHeight = 20;

/** One horizontal part of a picture: its SVG elements, and the height that they take. */
export interface Drawn {
  readonly svg: string;
  readonly height: number;
}

/**
 * Draws the core of the first violation, beginning at the y `top`. Returns null if there is no violation, or if it
 * names no operations, as after a node's crash.
 */
export function drawCore(run: Run, top: number, width: number): Drawn | null {
  const [violation] = run.payload.verdict.violations;
  if (violation === undefined || violation.operations.length === 0) return null;

  const wholeCore = coreOperations(run, violation);
  // The core is in order of call, and the impossible answer is usually among the last.
  const core = wholeCore.slice(-operationsShown);
  if (core.length === 0) return null;

  const subject =
    wholeCore.length > core.length ? `the last ${core.length} of ${wholeCore.length} operations` : "operations";
  const key = isAboutKey(violation) ? ` on key ${asWritten(violation.key)}` : "";
  const legend = `${subject}${key} that no single order explains; solid arrow: ended before; dashed arrow: was read by`;
  const size = 12;
  const heading = fitted(`${legend.slice(0, 1).toUpperCase()}${legend.slice(1)}`, width - 80, { size });

  // The culprit is the operation whose answer is impossible. If the checker names none, the last one is highlighted.
  const culprit = violation.culprit ?? violation.operations.at(-1);
  const drawing = svgOf(coreShapes(run, core, culprit, width - 80), top + headingHeight);
  return {
    svg: text(40, top + 10, heading, { size, fill: colours.muted }) + drawing,
    height: headingHeight + coreHeight(run, core),
  };
}
