// Draws the story of a violation: the faults, the role of each node, and the operations of the proof, on one time axis.
//
//   pause        ████████████████
//   n1    leader ▓▓▓░░░ no answer ░░▓▓▓▓(3)
//   n2    follower      ▓▓▓ leader ▓▓(2)▓▓▓
//   n3    follower
//
// The numbers are those of the proof below the story.
import { nearest } from "../../order.js";
import type { LeaderRecord } from "../../payload.js";
import { fitted, textShape, type Ink, type Shape } from "../../picture/shapes.js";
import type { Story } from "../../story/story.js";
import { faultsDuring, targetText, type FaultSpan, type Span } from "./faults.js";
import { plural, timeTicks } from "./format.js";
import { badgeOf, coreOf, operationOf, type Run } from "./run.js";

const faultHeight = 15;
const laneHeight = 24;
const axisHeight = 20;
const padding = 6;
/** The drawing has at most this many faults, first of all those that the story tells, and this many nodes. */
const maxFaults = 5;
const maxLanes = 6;

const small = { "font-size": 11 };
const centred = { "text-anchor": "middle" };

type ShownRole = LeaderRecord["role"] | "up";

/** A node that names no leader follows nobody. Its system may elect none, or be in the middle of an election. */
const shownRoleOf = ({ role, leader }: LeaderRecord): ShownRole =>
  role === "follower" && leader === null ? "up" : role;

/** How each role is drawn. */
const roleStyles: Readonly<Record<ShownRole, { fill: Ink; ink: Ink; label: string }>> = {
  leader: { fill: "put", ink: "panel", label: "leader" },
  follower: { fill: "grid", ink: "muted", label: "follower" },
  up: { fill: "grid", ink: "muted", label: "up" },
  silent: { fill: "panel", ink: "muted", label: "no answer" },
};

/** The time axis of one rendering. `x` clamps a time to the axis. */
interface Axis extends Span {
  readonly left: number;
  readonly right: number;
  readonly x: (ns: number) => number;
}

/** The properties of a `Drawing`, or null if the story has neither faults nor roles to show. */
export function storyDrawingOf(run: Run, story: Story) {
  // A node that gives no answer would seem to hang, if the picture lacked a fault of that time.
  const during = faultsDuring(run.faults, story.fromNs, story.toNs);
  const all = run.faults.filter((fault) => story.faults.includes(fault.record.fault) || during.includes(fault));
  const faults = nearest(
    all,
    maxFaults,
    ({ record, toNs }) => (story.faults.includes(record.fault) ? 0 : run.endNs) - toNs,
  );
  const omission =
    all.length > maxFaults ? `and ${plural(all.length - maxFaults, "more fault")}, which the timeline shows` : null;
  const group = run.payload.groups.find((candidate) => candidate.group === story.group);
  if (faults.length === 0 && (group?.nodes.length ?? 0) < 2) return null;

  const operations = run.payload.verdict.violations.slice(0, 1).flatMap(coreOf);
  const nodesOfProof = operations.flatMap((row) => operationOf(run, row).node ?? []);
  const members = group?.nodes.map(({ node }) => node) ?? [];
  const nodes = [...new Set([...members, ...nodesOfProof])].slice(0, maxLanes);

  const lanesTop = padding + (faults.length + Number(omission !== null)) * faultHeight + 2;
  const bottom = lanesTop + nodes.length * laneHeight;
  const laneY = (node: string): number => lanesTop + nodes.indexOf(node) * laneHeight;

  const shapes = (width: number): Shape[] => {
    const axis = axisOf(story, nodes, width);
    const lanes = nodes.flatMap((node) => {
      const { records = [] } = group?.nodes.find((lane) => lane.node === node) ?? {};
      return drawLane(axis, node, records, laneY(node));
    });

    const badges = operations.flatMap((row, index) => {
      const { node, callNs, endNs } = operationOf(run, row);
      const timeNs = endNs ?? callNs;
      if (node === null || !nodes.includes(node) || timeNs < axis.fromNs || timeNs > axis.toNs) return [];
      return drawBadge(axis.x(timeNs), laneY(node) + laneHeight / 2, badgeOf(run, index + 1));
    });

    const violationLine: Shape = {
      tag: "path",
      attributes: { d: `M${axis.x(story.toNs)},2 V${bottom}` },
      stroke: "bad",
    };
    const faultBars = faults.flatMap((fault, index) => drawFault(axis, fault, padding + index * faultHeight));
    const note = omission === null ? [] : [textShape(axis.left, lanesTop - 7, omission, "muted", small)];
    return [...drawTicks(axis, bottom), ...faultBars, ...note, ...lanes, violationLine, ...badges];
  };

  const label =
    "The faults and the role that each node reported until the violation, as the text beside this picture tells them";
  return { height: bottom + axisHeight, label, shapes };
}

function axisOf(story: Story, nodes: readonly string[], width: number): Axis {
  const marginNs = Math.max(1e6, (story.toNs - story.fromNs) * 0.12);
  const fromNs = story.fromNs - marginNs;
  const toNs = story.toNs + marginNs;

  const longestName = Math.max(2, ...nodes.map(({ length }) => length));
  const left = Math.min(width / 4, 16 + 7 * longestName);
  const right = width - padding;
  const x = (ns: number): number => left + (right - left) * Math.min(1, Math.max(0, (ns - fromNs) / (toNs - fromNs)));
  return { fromNs, toNs, left, right, x };
}

function drawTicks(axis: Axis, bottom: number): Shape[] {
  const ticks = timeTicks(Math.max(0, axis.fromNs), axis.toNs, (axis.right - axis.left) / 90);
  return ticks.flatMap(({ ns, text }): Shape[] => [
    { tag: "path", attributes: { d: `M${axis.x(ns)},2 V${bottom + 3}` }, stroke: "grid" },
    textShape(Math.min(axis.x(ns), axis.right - 16), bottom + 14, text, "muted", { ...small, ...centred }),
  ]);
}

/** A bar with its name, which begins on the bar unless that would leave it too little room. */
function drawFault(axis: Axis, { fromNs, toNs, record }: FaultSpan, y: number): Shape[] {
  const x = axis.x(fromNs);
  const bar = { x, y, width: Math.max(2, axis.x(toNs) - x), height: faultHeight - 2 };

  const name = [record.title, targetText(record.targets)].filter(Boolean).join(" · ");
  const labelX = Math.max(axis.left, Math.min(x + 4, axis.right - 6.2 * name.length));
  const label = fitted(name, axis.right - labelX + 20, { size: 11 });
  return [{ tag: "rect", attributes: bar, fill: "fault" }, textShape(labelX, y + 10, label, "fault-text", small)];
}

function drawLane(axis: Axis, node: string, records: readonly LeaderRecord[], y: number): Shape[] {
  const roles = records.map((record) => ({ role: shownRoleOf(record), timeNs: record.timeNs }));
  const changes = roles.filter(({ role }, index) => role !== roles[index - 1]?.role);
  const segments = changes.flatMap(({ role, timeNs }, index): Shape[] => {
    const x = axis.x(timeNs);
    const width = axis.x(changes[index + 1]?.timeNs ?? Infinity) - x;
    if (width <= 0) return [];

    const { fill, ink, label } = roleStyles[role];
    const dashes = role === "silent" ? "3 2" : "none";
    const attributes = { x, y: y + 3, width, height: laneHeight - 6, "stroke-dasharray": dashes };
    const bar: Shape = { tag: "rect", attributes, fill, stroke: "line" };
    return width > 7 * label.length ? [bar, textShape(x + 4, y + 16, label, ink, small)] : [bar];
  });

  const name = fitted(node, axis.left - 4, { size: 12 });
  return [textShape(padding, y + 16, name, "text", { "font-size": 12 }), ...segments];
}

const drawBadge = (x: number, y: number, text: string): Shape[] => [
  { tag: "circle", attributes: { cx: x, cy: y, r: 9 }, fill: "bad", stroke: "panel" },
  textShape(x, y + 4, text, "page", { ...centred, "font-size": 12, "font-weight": 700 }),
];
