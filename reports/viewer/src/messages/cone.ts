// The causal past and future of an event, by the happened-before relation. Pure.
import type { DrawnMessage, Item, Moment, Shapes } from "./shapes.js";

export type ConeWay = "causes" | "effects";

/** By lane: the last time in the cone (`causes`) or the first (`effects`), if there is one. */
export function coneOf({ messages, requests }: Shapes, origin: Moment, way: ConeWay): ReadonlyMap<string, number> {
  const edge = new Map([[origin.lane, origin.timeNs]]);
  const arrived = [...messages, ...requests].filter(({ receivedNs }) => receivedNs !== null);
  // A message arrives after it was sent, so one pass in this order is enough.
  if (way === "causes") {
    const min = Number.NEGATIVE_INFINITY;
    for (const { began, ended } of arrived.toSorted((a, b) => b.ended.timeNs - a.ended.timeNs))
      if (ended.timeNs <= (edge.get(ended.lane) ?? min))
        edge.set(began.lane, Math.max(edge.get(began.lane) ?? min, began.timeNs));
    return edge;
  }
  const max = Number.POSITIVE_INFINITY;
  for (const { began, ended } of arrived.toSorted((a, b) => a.began.timeNs - b.began.timeNs))
    if (began.timeNs >= (edge.get(began.lane) ?? max))
      edge.set(ended.lane, Math.min(edge.get(ended.lane) ?? max, ended.timeNs));
  return edge;
}

/** The shapes in the cone. A lost message can be an effect, but not a cause. */
export function withinCone(shapes: Shapes, cone: ReadonlyMap<string, number>, way: ConeWay): Shapes {
  const has = ({ began, ended }: Item): boolean => {
    const { lane, timeNs } = way === "causes" ? ended : began;
    const edge = cone.get(lane);
    return edge !== undefined && (way === "causes" ? timeNs <= edge : timeNs >= edge);
  };
  const carried = (message: DrawnMessage): boolean =>
    has(message) && (way === "effects" || message.receivedNs !== null);
  return {
    messages: shapes.messages.filter(carried),
    requests: shapes.requests.filter(carried),
    stretches: shapes.stretches,
    writes: shapes.writes.filter(has),
    marks: shapes.marks.filter(has),
  };
}

/** Only what happened on these nodes, and between them. */
export function onNodes(shapes: Shapes, nodes: ReadonlySet<string>): Shapes {
  const isOn = ({ node }: { readonly node: string }): boolean => nodes.has(node);
  return {
    messages: shapes.messages.filter(({ from, to }) => nodes.has(from) && nodes.has(to)),
    requests: shapes.requests.filter(({ from, to }) => nodes.has(from) || nodes.has(to)),
    stretches: shapes.stretches.filter(isOn),
    writes: shapes.writes.filter(isOn),
    marks: shapes.marks.filter(isOn),
  };
}
