// Draws the counterexample on a time axis with shortened gaps. A solid arrow shows real-time order.
// A dashed arrow leads from a write to an operation that saw its value.
import type { HistoryEvent } from "../../history/index.js";
import type { Violation } from "../../checker/index.js";
import type { ReportInput } from "../build.js";
import type { Pair } from "../columns.js";
import { encodePayload } from "../encode-payload.js";
import { unpackSections } from "../pack-sections.js";
import { coreOperations, edgesOf, type CoreOperation } from "../viewer/src/core.js";
import { duration, seconds } from "../viewer/src/format.js";
import { labelOf, operationOf, runOf, whoOf, type Run } from "../viewer/src/load.js";
import { shortAxis, type ShortAxis } from "../viewer/src/short-axis.js";
import { box, colours, fitted, number, text } from "./shapes.js";

/** More would be unreadable. The report shows them all. */
const operationsShown = 9;
const rowHeight = 44;

/** The run as the viewer holds it, reduced to the operations of one violation. */
function onlyCore(input: ReportInput, violation: Violation, operations: readonly Pair[]): Run {
  const indices = [...new Set(violation.operations)].toSorted((one, other) => one - other);
  const events = indices.flatMap((index): HistoryEvent[] => {
    const { call, end } = operations[index] ?? {};
    return [call, end].filter((event) => event != null);
  });
  const culprit = indices.indexOf(violation.culprit ?? indices.at(-1) ?? 0);
  const renumbered = { ...violation, operations: [...indices.keys()], culprit };
  const { plan, environment, verdict, rerun } = input;
  const small = { ...verdict, violations: [renumbered], checkers: [] };
  const timed = events.toSorted((one, other) => timeOf(one) - timeOf(other));
  return runOf(unpackSections(encodePayload({ plan, environment, events: timed, verdict: small, rerun })));
}

const timeOf = (event: HistoryEvent): number => (event.type === "header" ? 0 : event.time);

export interface Drawn {
  readonly svg: string;
  readonly height: number;
}

/** Draws the first violation; null if it names no operations, as after a node's crash. */
export function drawCore(input: ReportInput, operations: readonly Pair[], top: number, width: number): Drawn | null {
  const [named] = input.verdict.violations;
  if (named === undefined || named.operations.length === 0) return null;
  const run = onlyCore(input, named, operations);
  const [violation = named] = run.payload.verdict.violations;
  const all = coreOperations(run, violation);
  // The last operations are the impossible ones.
  const core = all.slice(-operationsShown);
  if (core.length === 0) return null;
  const left = 250;
  const right = width - 70;
  const axis = shortAxis(core, left, right);
  const head = 26;
  const middle = (place: number): number => top + head + place * rowHeight + 30;
  const bottom = top + head + core.length * rowHeight + 10;
  const some = all.length > core.length ? `the last ${core.length} of ${all.length} operations` : "operations";
  const key = violation.key === null ? "" : ` on key ${JSON.stringify(violation.key)}`;
  const legend = `${some}${key} that no single order explains; solid arrow: ended before; dashed arrow: was read by`;
  const parts = [
    text(40, top + 10, fitted(`${legend.slice(0, 1).toUpperCase()}${legend.slice(1)}`, width - 80, { size: 12 }), {
      size: 12,
      fill: colours.muted,
    }),
  ];
  for (const { x } of axis.stops)
    parts.push(
      `<path d="M${number(x)},${number(top + head)} V${number(bottom)}" stroke="${colours.grid}" stroke-width="1"/>`,
    );
  const frame = { run, axis, left, right, y: (own: CoreOperation) => middle(core.indexOf(own)) };
  parts.push(arrows(core, frame));
  for (const own of core) parts.push(operation(own, own.operation === violation.culprit, frame));
  parts.push(axisLine(axis, bottom, left, right));
  return { svg: parts.join("\n"), height: bottom + 26 - top };
}

interface Frame {
  readonly run: Run;
  readonly axis: ShortAxis;
  readonly left: number;
  readonly right: number;
  readonly y: (own: CoreOperation) => number;
}

/** Draws one operation. `wrong` marks the impossible answer. */
function operation(own: CoreOperation, wrong: boolean, { run, axis, y: yOf, left, right }: Frame): string {
  const y = yOf(own);
  const x = axis.x(own.callNs);
  const width = Math.max(axis.x(own.endNs) - x, 4);
  const fill = wrong ? colours.bad : colours.answered;
  const open = !Number.isFinite(own.endNs);
  const atRight = x > left + (right - left) * 0.6;
  return [
    `<circle cx="52" cy="${number(y)}" r="11" fill="${wrong ? colours.bad : colours.text}"/>`,
    text(52, y + 4.5, String(own.number), { size: 13, fill: "#ffffff", bold: true, anchor: "middle" }),
    text(72, y + 4.5, fitted(whoOf(operationOf(run, own.operation)), 170, { size: 13 }), {
      size: 13,
      fill: colours.muted,
    }),
    box(
      x,
      y - 8,
      width,
      16,
      `rx="2" fill="${fill}"${open ? ' fill-opacity="0.45" stroke-dasharray="4 3"' : ""} stroke="${fill}"`,
    ),
    text(
      atRight ? Math.max(x + width, x + 4) : x,
      y - 13,
      fitted(labelOf(run, own.operation), 560, { size: 14, mono: true }),
      {
        size: 14,
        mono: true,
        halo: true,
        bold: wrong,
        fill: wrong ? colours.bad : colours.text,
        anchor: atRight ? "end" : "start",
      },
    ),
  ].join("");
}

function arrows(core: readonly CoreOperation[], { run, axis, y }: Frame): string {
  const paths = edgesOf(run, core).map(({ kind, from, to }) => {
    const x2 = axis.x(to.callNs);
    if (kind === "precedes") {
      const x1 = axis.x(from.endNs);
      return `<path d="M${number(x1)},${number(y(from))} C${number(x1 + 26)},${number(y(from))} ${number(x2 - 26)},${number(y(to))} ${number(x2 - 2)},${number(y(to))}" fill="none" stroke="${colours.muted}" stroke-width="1.5" marker-end="url(#arrow)"/>`;
    }
    const [x1, y1, y2] = [axis.x(from.callNs) + 4, y(from) + 8, y(to) + 4];
    return `<path d="M${number(x1)},${number(y1)} C${number(x1)},${number((y1 + y2) / 2 + 16)} ${number(x1 + 20)},${number(y2)} ${number(x2 - 2)},${number(y2)}" fill="none" stroke="${colours.bad}" stroke-width="1.5" stroke-dasharray="5 3" marker-end="url(#arrow-reads)"/>`;
  });
  return paths.join("\n");
}

function axisLine(axis: ShortAxis, bottom: number, left: number, right: number): string {
  const parts = [`<path d="M${left},${number(bottom)} H${right}" stroke="${colours.muted}" stroke-width="1"/>`];
  let last = Number.NEGATIVE_INFINITY;
  for (const { ns, x } of axis.stops) {
    if (x - last < 84) continue;
    last = x;
    parts.push(
      text(Math.min(x, right - 10), bottom + 18, seconds(ns, 4), { size: 12, fill: colours.muted, anchor: "middle" }),
    );
  }
  for (const { x, gapNs } of axis.shortened)
    parts.push(
      box(x - 4, bottom - 6, 9, 12, `fill="${colours.panel}"`),
      `<path d="M${number(x - 5)},${number(bottom + 5)} l4,-10 M${number(x + 1)},${number(bottom + 5)} l4,-10" stroke="${colours.muted}" fill="none"/>`,
      text(x, bottom - 10, duration(gapNs), { size: 11, fill: colours.muted, anchor: "middle" }),
    );
  return parts.join("");
}
