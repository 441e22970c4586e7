// Draws the space-time diagram. Each node and each client that takes part has a vertical line, its lane. Time runs
// down, and messages are slanted lines between lanes. The messages of the causal trace, the numbered steps that explain
// the violation, are bold. All others are faint.
import type { TraceStep } from "../trace/steps.js";
import { targetText, type FaultSpan } from "../../../reports/viewer/src/faults.js";
import { duration } from "../../../reports/viewer/src/format.js";
import type { MessageAxis } from "./axis.js";
import type { InView } from "./in-view.js";
import { messageStyle, stretchStyles } from "./styles.js";
import { clientLane, type DrawnMessage } from "./shapes.js";

export interface Lane {
  readonly name: string;
  /** Replaces the name if the lanes stand close together. */
  readonly shortName?: string;
  readonly x: number;
  /** Whether the lane belongs to a client, and not to a node. */
  readonly client: boolean;
}

export interface PictureProperties extends InView {
  readonly axis: MessageAxis;
  readonly lanes: readonly Lane[];
  /** The lanes lie between the x `left` and the x `right`. */
  readonly left: number;
  readonly right: number;
  readonly faults: readonly FaultSpan[];
  /** The `key` (the unique id) of the selected shape. */
  readonly selected: string | null;
  /** The number of the step whose sentence the reader points at. */
  readonly active: number | null;
  /** Called when the pointer enters a shape. */
  select(key: string | null): void;
  /** Called at a click on a shape, which then stays selected while the pointer moves on. */
  pin(key: string): void;
}

/** The room above the time axis, for the names of the lanes. */
export const headHeight = 34;
const footHeight = 14;

/** A lost message ends after this share of the way to its receiver. */
const lostShare = 0.45;
/** A lost message ends this far below its start. */
const lostDownPx = 12;
/** The least distance between labels on a lane. */
const labelGapPx = 12;
/** The estimated width of a letter in a label. */
const letterPx = 6.5;
/** Lanes that are closer than this get their short names. */
const minLaneGapPx = 60;

const laneOfStep = ({ thread, node }: TraceStep): string => (thread === undefined ? (node ?? "") : clientLane(thread));

export function Picture(properties: PictureProperties) {
  const { axis, lanes, left, right, selected, select, pin } = properties;
  const y = (ns: number): number => headHeight + axis.y(ns);
  const bottom = headHeight + axis.height;
  const laneOf = new Map(lanes.map((lane) => [lane.name, lane]));
  const x = (name: string): number => laneOf.get(name)?.x ?? left;
  // The line on which a message's label stands; see `MessageProperties.row`.
  const labelRowOf = (message: DrawnMessage): number =>
    Math.max(0, properties.requests.filter(({ sentNs }) => sentNs === message.sentNs).indexOf(message));
  const pick = (key: string) => ({
    "data-key": key,
    class: selected === key ? "picked" : "",
    onPointerEnter: () => select(key),
    onClick: () => pin(key),
  });
  const projection = { x, y, pick };
  const isCrowded = lanes.length > 1 && (lanes[1]?.x ?? 0) - (lanes[0]?.x ?? 0) < minLaneGapPx;

  return (
    <svg width={right} height={bottom + footHeight} aria-hidden="true">
      <Faults {...properties} y={y} bottom={bottom} />
      <ShortenedGaps {...properties} />
      <Ticks {...properties} y={y} />
      {properties.steps.map(({ step, number }) => (
        <line
          key={number}
          x1={left}
          x2={right}
          y1={y(step.timeNs)}
          y2={y(step.timeNs)}
          stroke={properties.active === number ? "var(--accent)" : "var(--line)"}
          stroke-dasharray={properties.active === number ? undefined : "1 3"}
        />
      ))}
      {lanes.map(({ name, shortName = name, x: laneX, client }) => (
        <g key={name} class={client ? "lane client" : "lane"}>
          <line x1={laneX} x2={laneX} y1={headHeight - 4} y2={bottom + 4} />
          <text x={laneX} y={17} text-anchor="middle">
            {isCrowded ? shortName : name}
          </text>
        </g>
      ))}
      <NodeStates {...properties} {...projection} />
      {[...properties.messages, ...properties.requests].map((message) => (
        <Message key={message.key} {...properties} {...projection} message={message} row={labelRowOf(message)} />
      ))}
      <Writes {...properties} {...projection} />
      <Marks {...properties} {...projection} />
      <StepNumbers {...properties} {...projection} />
      <defs>
        <ArrowTip id="tip" colour="var(--text)" opacity={1} />
        <ArrowTip id="tip-faint" colour="var(--put)" opacity={0.5} />
      </defs>
    </svg>
  );
}

function ArrowTip({ id, colour, opacity }: { readonly id: string; readonly colour: string; readonly opacity: number }) {
  return (
    <marker id={id} viewBox="0 0 8 8" refX="7.5" refY="4" markerWidth="7" markerHeight="7" orient="auto">
      <path d="M0,0.8 L7.5,4 L0,7.2 z" fill={colour} opacity={opacity} />
    </marker>
  );
}

/** Bars on the lanes for the times in which a node leads, is a candidate, is down or is paused. */
function NodeStates({ stretches, fromNs, toNs, x, y }: PictureProperties & Projection) {
  return stretches.map((stretch) => {
    const from = Math.max(stretch.fromNs, fromNs);
    const to = Math.min(stretch.toNs, toNs);
    const attributes = stretchStyles[stretch.status];
    if (to <= from || attributes === undefined) return null;

    const width = stretch.status === "leader" ? 9 : 7;
    return (
      <rect
        key={`${stretch.node}${stretch.fromNs}`}
        x={x(stretch.node) - width / 2}
        y={y(from)}
        width={width}
        height={Math.max(2, y(to) - y(from))}
        {...attributes}
      >
        <title>
          {stretch.node} {stretch.status} {stretch.ballot}
        </title>
      </rect>
    );
  });
}

/** Each disk write is a line beside its lane: from a hollow square at the write to a full one when it is durable. */
function Writes({ writes, fromNs, toNs, x, y, pick }: PictureProperties & Projection) {
  return writes.map((write) => {
    const lineX = x(write.node) + 8;
    const y1 = y(Math.max(write.timeNs, fromNs));
    const y2 = write.toNs === null ? y1 + 8 : y(Math.min(write.toNs, toNs));
    const isDurableInView = write.end === "durable" && write.toNs !== null && write.toNs <= toNs;

    return (
      <g key={write.key} {...pick(write.key)}>
        <rect x={lineX - 3} y={y1 - 2} width="6" height={Math.max(4, y2 - y1) + 4} fill="transparent" />
        <line x1={lineX} x2={lineX} y1={y1} y2={y2} class={`write ${write.end.replace(" ", "-")}`} />
        {write.timeNs >= fromNs && (
          <rect x={lineX - 2} y={y1 - 2} width="4" height="4" fill="var(--panel)" stroke="var(--leader)" />
        )}
        {isDurableInView && <rect x={lineX - 2.5} y={y2 - 2.5} width="5" height="5" fill="var(--leader)" />}
        {(write.end === "lost" || write.end === "torn") && <Cross x={lineX} y={y2} />}
      </g>
    );
  });
}

/** A numbered disc for each step of the causal trace. A step without a lane, such as a fault, stands at the left. */
function StepNumbers({ steps, lanes, left, active, x, y }: PictureProperties & Projection) {
  return steps.map(({ step, number }, index) => {
    const lane = laneOfStep(step);
    // Steps with the same time and lane are drawn side by side.
    const discsBefore = steps
      .slice(0, index)
      .filter(({ step: earlier }) => earlier.timeNs === step.timeNs && laneOfStep(earlier) === lane).length;
    const laneX = lanes.some(({ name }) => name === lane) ? x(lane) : left - 16;
    const centreX = laneX + discsBefore * 24;
    const centreY = y(step.timeNs);

    return (
      <g key={number} class={active === number ? `disc ${step.kind} on` : `disc ${step.kind}`}>
        {step.kind === "wrong" && (
          <circle cx={centreX} cy={centreY} r="13" style="fill: none; stroke: var(--bad); stroke-width: 2" />
        )}
        <circle cx={centreX} cy={centreY} r="9.5" />
        <text x={centreX} y={centreY + 4} text-anchor="middle">
          {number}
        </text>
      </g>
    );
  });
}

/** Marks a lost message or write. */
function Cross({ x, y }: { readonly x: number; readonly y: number }) {
  const d = `M${x - 4},${y - 4} l8,8 M${x + 4},${y - 4} l-8,8`;
  return <path d={d} stroke="var(--bad)" stroke-width="1.8" fill="none" />;
}

/** Converts lanes and times into coordinates. */
interface Projection {
  x(name: string): number;
  y(ns: number): number;
  /** The attributes that let the pointer select the shape with this key. */
  pick(key: string): Readonly<Record<string, unknown>>;
}

interface MessageProperties extends Projection, Pick<PictureProperties, "active" | "toNs"> {
  readonly message: DrawnMessage;
  /** The line of the message's label, from 0. Requests sent at the same moment get their labels below each other. */
  readonly row: number;
}

function Message({ message, x, y, pick, active, toNs, row }: MessageProperties) {
  const { key, from, to, sentNs, receivedNs, step, topic, kind, fate, overtaken } = message;
  const isLost = receivedNs === null;
  const x1 = x(from);
  const y1 = y(sentNs);
  const x2 = isLost ? x1 + (x(to) - x1) * lostShare : x(to);
  const y2 = isLost ? y1 + lostDownPx : y(receivedNs);
  const ends = { x1, y1, x2, y2 };

  const isBold = step !== null || topic === "clients";
  const classes = ["message"];
  if (topic === "clients") classes.push("client");
  if (isBold) classes.push("bold");
  if (step !== null && step === active) classes.push("on");
  if (fate === "held by a cut") classes.push("held");
  const tip = isBold ? "url(#tip)" : "url(#tip-faint)";

  let note = "";
  if (fate === "held by a cut" && !isLost) note = ` (held ${duration(receivedNs - sentNs)})`;
  else if (overtaken) note = " (overtaken)";
  // The `kind` of a client's request is its whole text. If that is longer than the arrow, the JSON at its end is cut
  // off. The numbered sentences beside the diagram still show it.
  const name = kind.length * letterPx > Math.abs(x2 - x1) ? kind.replace(/ \{".*/, "") : kind;
  const label = name + note;
  const hasLabel = topic === "clients" || ((isBold || overtaken) && (receivedNs ?? 0) <= toNs);

  return (
    <g {...pick(key)}>
      <line {...ends} class="hit" />
      <line {...ends} {...messageStyle(topic)} class={classes.join(" ")} marker-end={isLost ? undefined : tip} />
      {isLost && <Cross x={x2} y={y2} />}
      {hasLabel && (
        <text x={(x1 + x2) / 2} y={(y1 + y2) / 2 - 4 + 16 * row} class="line-label" text-anchor="middle">
          {label.slice(0, 44)}
        </text>
      )}
    </g>
  );
}

/** Point events on the lanes. A label is left out if it would overlap the previous one on its side of the lane. */
function Marks({ marks, x, y, pick }: PictureProperties & Projection) {
  const lastLabelY = new Map<string, number>();
  return marks.map((mark) => {
    const laneX = x(mark.node);
    const top = y(mark.timeNs);
    // A promised ballot (Raft's term) is written to the left of the lane, and the number of decided (committed) log
    // entries to its right. Each side has its own record of where its last label stands.
    const side = mark.what === "decided" ? "decided" : "promised";
    const laneSide = `${mark.node} ${side}`;
    const hasRoom = top - (lastLabelY.get(laneSide) ?? Number.NEGATIVE_INFINITY) >= labelGapPx;
    if (hasRoom) lastLabelY.set(laneSide, top);
    const isSign = mark.what === "crash" || mark.what === "wrong" || mark.what === "start";

    return (
      <g key={mark.key} {...pick(mark.key)}>
        <rect x={laneX - 7} y={top - 4} width="14" height="8" fill="transparent" />
        <line x1={laneX - 5} x2={laneX + 5} y1={top} y2={top} class={`mark ${mark.what}`} />
        {isSign ? (
          <text x={laneX} y={top + 5} text-anchor="middle" class={`mark-sign ${mark.what}`}>
            {mark.label}
          </text>
        ) : (
          hasRoom && (
            <text
              x={mark.what === "promised" ? laneX - 8 : laneX + 14}
              y={top + 4}
              text-anchor={mark.what === "promised" ? "end" : "start"}
              class={`mark-label ${mark.what}`}
            >
              {mark.label}
            </text>
          )
        )}
      </g>
    );
  });
}

/** Tints the time of each fault: only the lanes of its nodes, or all lanes if it targets links. */
function Faults(properties: PictureProperties & { y(ns: number): number; readonly bottom: number }) {
  const { faults, fromNs, toNs, left, right, lanes, y, bottom } = properties;
  return faults.map(({ record, fromNs: from, toNs: to, nodes }) => {
    const top = from <= fromNs ? headHeight - 6 : y(from);
    const end = to >= toNs ? bottom + 6 : y(to);
    const targetLanes = lanes.filter(({ name }) => nodes.has(name));
    const coversAllLanes = targetLanes.length === 0 || record.targets.some((target) => target.includes(">"));
    const x1 = coversAllLanes ? left - 4 : Math.min(...targetLanes.map((lane) => lane.x)) - 18;
    const x2 = coversAllLanes ? right : Math.max(...targetLanes.map((lane) => lane.x)) + 18;

    return (
      <g key={record.fault} class="fault">
        <rect x={x1} y={top} width={x2 - x1} height={Math.max(2, end - top)} fill="var(--fault-tint-strong)" />
        <rect x={x1} y={top} width="3" height={Math.max(2, end - top)} fill="var(--fault)" />
        <text x={x1 + (coversAllLanes ? 7 : 26)} y={Math.min(top + 12, end - 2)} class="fault-text">
          {record.title} {record.targets.length > 4 ? "" : targetText(record.targets)}
        </text>
      </g>
    );
  });
}

/** Labels each strongly compressed gap of the axis with its real length. */
function ShortenedGaps({ axis, left }: PictureProperties) {
  return axis.shortened.map(({ fromY, toY, gapNs }) => {
    const middle = headHeight + (fromY + toY) / 2;
    return (
      <text key={fromY} x={left - 30} y={middle + 4} text-anchor="end" font-size="11px" fill="var(--muted)">
        ⋮ {duration(gapNs)}
      </text>
    );
  });
}

/**
 * Labels the stops of the axis (its important moments; see `axis.ts`) with their times in milliseconds. A label too
 * close to the previous one is left out.
 */
function Ticks({ axis, left, right, y }: PictureProperties & { y(ns: number): number }) {
  let lastLabelY = Number.NEGATIVE_INFINITY;
  return axis.stops.map(({ ns }) => {
    const top = y(ns);
    if (top - lastLabelY < 15) return null;
    lastLabelY = top;
    return (
      <g key={ns}>
        <line x1={left - 6} x2={right} y1={top} y2={top} stroke="var(--grid)" />
        <text x={left - 30} y={top + 4} text-anchor="end" class="tick">
          {(ns / 1e6).toFixed(3)}
        </text>
      </g>
    );
  });
}
