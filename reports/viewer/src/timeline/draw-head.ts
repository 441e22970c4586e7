// Draws the head of the timeline, the part that stays in place while the lanes of operations scroll. From top to bottom
// it has the time axis, the phases of the run, the faults, the marks (small events such as the exit of a node), and a
// thin row for each node that shows when it led. While it draws, it collects the areas that respond to the pointer.
import type { GroupRecord, LeaderRecord, MarkRecord } from "../../../payload.js";
import { clear, drawName, type Chart } from "../canvas.js";
import type { Run } from "../run.js";
import type { Palette } from "../palette.js";
import { shortFaultTitle, isConfirmed, targetText, type FaultSpan, type Span } from "../faults.js";
import { duration, seconds, timeTicks } from "../format.js";
import type { TimeScale } from "../view.js";

/** An area of the head that has a tooltip. */
export interface Hotspot {
  readonly left: number;
  readonly right: number;
  readonly top: number;
  readonly bottom: number;
  /** The first line of the tooltip. */
  readonly title: string;
  /** The further lines of the tooltip. */
  readonly lines: readonly string[];
  /** The span of time to which a click zooms, or null if a click does nothing. */
  readonly span: Span | null;
}

const axisHeight = 24;
const phaseHeight = 17;
/** The height of one row of faults: a bar with the fault's title, and a line with its targets below. */
const faultHeight = 34;
const faultBarHeight = 17;
const marksHeight = 16;
/** The height of the thin row that shows the role of one node of a replica group. */
const memberHeight = 12;
const groupGap = 7;
const smallFont = "10px system-ui, sans-serif";
const labelFont = "11px system-ui, sans-serif";

interface PlacedFault extends FaultSpan {
  /** The row in which the fault is drawn, from 0. */
  readonly level: number;
  /** When the next fault on the same level begins. This fault's label may run until there. */
  readonly labelUntilNs: number;
}

/** Puts faults that overlap in time on different levels. */
function placeFaults(faults: readonly FaultSpan[]): readonly PlacedFault[] {
  // For each level, when its latest fault ends.
  const levelFreeFromNs: number[] = [];
  const placed = faults.map((fault) => {
    const free = levelFreeFromNs.findIndex((end) => end <= fault.fromNs);
    const level = free === -1 ? levelFreeFromNs.length : free;
    levelFreeFromNs[level] = fault.toNs;
    return { ...fault, level };
  });

  return placed.map((fault, index) => ({
    ...fault,
    labelUntilNs:
      placed.slice(index + 1).find((later) => later.level === fault.level)?.fromNs ?? Number.POSITIVE_INFINITY,
  }));
}

function levelCount(placed: readonly PlacedFault[]): number {
  return placed.reduce((max, { level }) => Math.max(max, level + 1), 0);
}

export function headHeight(run: Run): number {
  const levels = levelCount(placeFaults(run.faults));
  const groups = run.payload.groups.reduce((sum, group) => sum + group.nodes.length * memberHeight + groupGap, 0);
  const phases = run.payload.phases.length > 0 ? phaseHeight : 0;
  const marks = run.payload.marks.length > 0 ? marksHeight : 0;
  return axisHeight + phases + levels * faultHeight + marks + groups + 4;
}

function drawRowLabel(chart: Chart, text: string, middle: number): void {
  const { context, colours, scale } = chart;
  context.font = labelFont;
  context.textAlign = "left";
  context.fillStyle = colours.muted;
  context.fillText(text, 2, middle, scale.left - 10);
}

function drawAxis(chart: Chart): void {
  const { context, scale, colours } = chart;
  context.font = labelFont;
  context.textAlign = "center";
  for (const { ns, text } of timeTicks(scale.fromNs, scale.toNs, (scale.right - scale.left) / 110)) {
    const x = Math.round(scale.x(ns));
    context.fillStyle = colours.line;
    context.fillRect(x, axisHeight - 5, 1, 5);
    context.fillStyle = colours.muted;
    if (x > scale.left + 12 && x < scale.right - 18) context.fillText(text, x, 10);
  }
  context.fillStyle = colours.line;
  context.fillRect(scale.left, axisHeight - 1, scale.right - scale.left, 1);
  context.textAlign = "left";
}

/** The x range of the part of a span that is in view, or null if none is. */
function visibleRange(scale: TimeScale, fromNs: number, toNs: number): Pick<Hotspot, "left" | "right"> | null {
  const left = Math.max(scale.x(fromNs), scale.left);
  const right = Math.min(scale.x(toNs), scale.right);
  return right < scale.left || left > scale.right || right < left ? null : { left, right: Math.max(right, left + 1.5) };
}

/** Draws a text between two x coordinates, and cuts it with an ellipsis if it does not fit. */
function drawFittedText(
  context: CanvasRenderingContext2D,
  text: string,
  left: number,
  right: number,
  middle: number,
): void {
  const room = right - left - 8;
  if (room < 14) return;
  let length = text.length;
  // Letters differ in width. So the text is first cut in proportion to the room, and then letter by letter.
  const width = context.measureText(text).width;
  if (width > room) length = Math.min(length - 1, Math.ceil((room / width) * length));
  const shortened = (): string => (length === text.length ? text : `${text.slice(0, length)}…`);
  while (length > 0 && context.measureText(shortened()).width > room) length--;
  if (length > 0) context.fillText(shortened(), left + 4, middle);
}

function drawPhases(chart: Chart, top: number, spots: Hotspot[]): void {
  const { context, scale, colours, run } = chart;
  drawRowLabel(chart, "phase", top + phaseHeight / 2);
  for (const [index, { phase, fromNs, toNs }] of run.payload.phases.entries()) {
    const box = visibleRange(scale, fromNs, toNs);
    if (box === null) continue;
    context.fillStyle = index % 2 === 0 ? colours.grid : colours.line;
    context.fillRect(box.left, top + 2, box.right - box.left, phaseHeight - 4);
    context.fillStyle = colours.text;
    context.font = labelFont;
    drawFittedText(context, phase.replace("-", " "), box.left, box.right, top + phaseHeight / 2 + 0.5);
    const lines = [`${seconds(fromNs)} – ${seconds(toNs)}`];
    spots.push({ ...box, top, bottom: top + phaseHeight, title: `phase: ${phase}`, lines, span: { fromNs, toNs } });
  }
}

/**
 * Draws a fault, and adds its tooltip to `spots`. The bar has its full height from the moment when Minos confirmed that
 * the fault acts until Minos requested its end. Before and after, it is a thin line. A fault that was skipped or never
 * confirmed is a dashed outline.
 */
function drawFault(chart: Chart, fault: PlacedFault, top: number, spots: Hotspot[]): void {
  const { context, scale, colours } = chart;
  const { record, fromNs, toNs } = fault;
  const box = visibleRange(scale, fromNs, toNs);
  if (box === null) return;

  const confirmed = isConfirmed(record);
  const bottom = top + faultBarHeight;
  context.fillStyle = colours.fault;
  context.fillRect(box.left, bottom - 2, box.right - box.left, 2);
  if (confirmed) {
    const confirmedRange = visibleRange(scale, record.confirmedOnNs ?? fromNs, record.healRequestedNs ?? toNs);
    if (confirmedRange !== null)
      context.fillRect(confirmedRange.left, top, confirmedRange.right - confirmedRange.left, bottom - top);
    context.fillStyle = colours["fault-text"];
  } else {
    context.fillStyle = colours.panel;
    context.fillRect(box.left, top, box.right - box.left, bottom - top);
    context.strokeStyle = colours.fault;
    context.setLineDash([4, 3]);
    context.lineWidth = 1.5;
    context.strokeRect(box.left + 0.75, top + 0.75, box.right - box.left - 1.5, bottom - top - 1.5);
    context.setLineDash([]);
    context.fillStyle = colours.text;
  }

  context.font = labelFont;
  const target = targetText(record.targets);
  const labelRight = Math.max(box.right, Math.min(scale.x(fault.labelUntilNs) - 4, scale.right));
  const doubtSign = record.state === "skipped" ? "∅ " : "? ";
  const mark = confirmed ? "" : doubtSign;
  drawFittedText(context, `${mark}${shortFaultTitle(record)}`, box.left, labelRight, (top + bottom) / 2 + 0.5);
  context.fillStyle = colours.muted;
  context.font = smallFont;
  drawFittedText(context, target, box.left - 3, labelRight, bottom + 8);

  const describeStage = (name: string, ns: number | null): string => `${name} ${ns === null ? "never" : seconds(ns)}`;
  spots.push({
    left: Math.min(box.left, box.right - 6),
    right: Math.max(box.right, box.left + 6),
    top,
    bottom,
    title: `fault ${record.fault}: ${record.title}`,
    lines: [
      target === "" ? "no target" : target,
      record.state,
      describeStage("requested", record.requestedNs),
      describeStage("confirmed on", record.confirmedOnNs),
      describeStage("heal requested", record.healRequestedNs),
      describeStage("confirmed off", record.confirmedOffNs),
    ],
    span: { fromNs, toNs },
  });
}

/**
 * The sign of a mark. A mark without a node is an event of Minos itself. A problem of a node has the colour of an
 * error, and a problem of Minos has the colour of a warning.
 */
function markGlyph(mark: MarkRecord, colours: Palette): { readonly glyph: string; readonly colour: string } {
  if (mark.node === null)
    return mark.expected ? { glyph: "●", colour: colours.muted } : { glyph: "!", colour: colours.info };
  if (mark.what === "started") return { glyph: "▲", colour: colours.muted };
  if (mark.what === "leader-change") return { glyph: "◆", colour: colours.muted };
  return mark.expected ? { glyph: "▽", colour: colours.muted } : { glyph: "✕", colour: colours.bad };
}

function drawMarks(chart: Chart, top: number, spots: Hotspot[]): void {
  const { context, scale, colours, run } = chart;
  drawRowLabel(chart, "events", top + marksHeight / 2);
  context.textAlign = "center";
  context.font = "bold 11px system-ui, sans-serif";
  for (const mark of run.payload.marks) {
    const x = scale.x(mark.timeNs);
    if (x < scale.left || x > scale.right) continue;
    const { glyph, colour } = markGlyph(mark, colours);
    context.fillStyle = colour;
    context.fillText(glyph, x, top + marksHeight / 2 + 0.5);

    const detail = JSON.stringify(mark.detail).slice(0, 300);
    const expectation = mark.expected ? ", asked for" : ", not asked for";
    const exitNote = mark.what === "exited" ? expectation : "";
    spots.push({
      left: x - 5,
      right: x + 5,
      top,
      bottom: top + marksHeight,
      title: `${mark.node ?? "Minos"}: ${mark.what}${exitNote}`,
      lines: [seconds(mark.timeNs), detail],
      span: null,
    });
  }
  context.textAlign = "left";
}

function roleText(record: LeaderRecord): string {
  if (record.role === "silent") return "does not answer";
  if (record.role === "leader") return "says it leads";
  return record.leader === null ? "follows no leader" : `follows ${record.leader}`;
}

/** Draws a row for each node of a group: a bar while it leads, a line while it follows, a gap without an answer. */
function drawGroup(chart: Chart, group: GroupRecord, top: number, spots: Hotspot[]): void {
  const { context, scale, colours, run } = chart;
  const isNarrow = scale.left < 100;
  context.font = labelFont;
  context.fillStyle = colours.muted;
  if (!isNarrow) context.fillText(`group ${group.group}`, 2, top + (group.nodes.length * memberHeight) / 2, 60);

  for (const [memberIndex, { node, records }] of group.nodes.entries()) {
    const laneTop = top + memberIndex * memberHeight;
    const middle = laneTop + memberHeight / 2;
    context.font = "9.5px system-ui, sans-serif";
    context.fillStyle = colours.muted;
    context.textAlign = "right";
    drawName(context, node, scale.left - 8, middle + 0.5, isNarrow ? scale.left - 10 : 70);
    context.textAlign = "left";
    for (const [index, record] of records.entries()) {
      const toNs = records[index + 1]?.timeNs ?? run.endNs;
      const box = visibleRange(scale, record.timeNs, toNs);
      if (box === null) continue;
      const width = box.right - box.left;
      if (record.role === "leader") {
        context.fillStyle = colours.leader;
        context.fillRect(box.left, laneTop + 1, width, memberHeight - 2);
        context.fillStyle = colours.panel;
        drawFittedText(context, record.ballot, box.left - 2, box.right, middle + 0.5);
      } else if (record.role === "follower") {
        context.fillStyle = colours.line;
        context.fillRect(box.left, Math.round(middle) - 1, width, 1.5);
      }

      spots.push({
        ...box,
        top: laneTop,
        bottom: laneTop + memberHeight,
        title: `${node} in group ${group.group}: ${roleText(record)}`,
        lines: [
          `${seconds(record.timeNs)} – ${seconds(toNs)} (${duration(toNs - record.timeNs)})`,
          ...(record.ballot === "" ? [] : [`ballot ${record.ballot}`]),
        ],
        span: { fromNs: record.timeNs, toNs },
      });
    }
  }
}

/** Draws the head, and returns the areas that respond to the pointer. */
export function drawHead(chart: Chart): readonly Hotspot[] {
  const { context, width, height, colours, run } = chart;
  const spots: Hotspot[] = [];
  clear(chart);
  context.textBaseline = "middle";
  drawAxis(chart);

  let top = axisHeight;
  if (run.payload.phases.length > 0) {
    drawPhases(chart, top, spots);
    top += phaseHeight;
  }

  const placed = placeFaults(run.faults);
  if (placed.length > 0) drawRowLabel(chart, "faults", top + faultBarHeight / 2);
  for (const fault of placed) drawFault(chart, fault, top + fault.level * faultHeight, spots);
  top += levelCount(placed) * faultHeight;

  if (run.payload.marks.length > 0) {
    drawMarks(chart, top, spots);
    top += marksHeight;
  }

  for (const group of run.payload.groups) {
    drawGroup(chart, group, top + groupGap / 2, spots);
    top += group.nodes.length * memberHeight + groupGap;
  }

  context.fillStyle = colours.line;
  context.fillRect(0, height - 1, width, 1);
  return spots;
}
