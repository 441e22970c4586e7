// The cone of an event is everything that can have caused it, or everything that it can have affected: its past or its
// future under Lamport's happened-before relation, like a light cone in physics. A lane is the line of one node or
// client. Influence travels forward along a lane, and between lanes only through messages that arrive. So one boundary
// time for each lane describes a cone.
import type { DrawnMessage, Item, Moment, Shapes } from "./shapes.js";

export type ConeDirection = "causes" | "effects";

/**
 * The boundary of a cone. For each lane that the cone touches, it gives the last time that can be a cause, or the first
 * time that can be an effect.
 */
export function coneOf(
  { messages, requests }: Shapes,
  origin: Moment,
  direction: ConeDirection,
): ReadonlyMap<string, number> {
  const boundary = new Map([[origin.lane, origin.timeNs]]);
  const arrived = [...messages, ...requests].filter(({ receivedNs }) => receivedNs !== null);

  // A message is in the cone if one of its ends is, and then its other end moves the boundary of that lane. A message
  // arrives after it was sent, so it can only bring in messages that lie further from the origin in time. One pass is
  // therefore enough: from the latest arrival backwards for causes, and from the earliest sending forwards for effects.
  if (direction === "causes") {
    const beforeAll = Number.NEGATIVE_INFINITY;
    for (const { began, ended } of arrived.toSorted((a, b) => b.ended.timeNs - a.ended.timeNs))
      if (ended.timeNs <= (boundary.get(ended.lane) ?? beforeAll))
        boundary.set(began.lane, Math.max(boundary.get(began.lane) ?? beforeAll, began.timeNs));
    return boundary;
  }

  const afterAll = Number.POSITIVE_INFINITY;
  for (const { began, ended } of arrived.toSorted((a, b) => a.began.timeNs - b.began.timeNs))
    if (began.timeNs >= (boundary.get(began.lane) ?? afterAll))
      boundary.set(ended.lane, Math.min(boundary.get(ended.lane) ?? afterAll, ended.timeNs));
  return boundary;
}

/** The shapes in the cone. A lost message can be an effect, but not a cause. */
export function withinCone(shapes: Shapes, cone: ReadonlyMap<string, number>, direction: ConeDirection): Shapes {
  const isInCone = ({ began, ended }: Item): boolean => {
    const { lane, timeNs } = direction === "causes" ? ended : began;
    const boundaryNs = cone.get(lane);
    return boundaryNs !== undefined && (direction === "causes" ? timeNs <= boundaryNs : timeNs >= boundaryNs);
  };
  const isMessageInCone = (message: DrawnMessage): boolean =>
    isInCone(message) && (direction === "effects" || message.receivedNs !== null);
  return {
    messages: shapes.messages.filter(isMessageInCone),
    requests: shapes.requests.filter(isMessageInCone),
    stretches: shapes.stretches,
    writes: shapes.writes.filter(isInCone),
    marks: shapes.marks.filter(isInCone),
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
