// The SVG attributes of messages and of the states of nodes. The diagram and its legend share them.
import type { LaneStretch } from "./shapes.js";

interface Style {
  readonly stroke: string;
  readonly fill?: string;
  readonly "stroke-width"?: number;
  readonly "stroke-dasharray"?: string;
}

/**
 * The line for each topic, which is the purpose of a message. `agreement`, and any topic that is not listed, is a solid
 * line. The colours are CSS variables that the timeline uses for kinds of operation, hence names such as `--cas`.
 */
const messageStyles: Readonly<Record<string, Style>> = {
  requests: { stroke: "var(--cas)", "stroke-dasharray": "5 3" },
  election: { stroke: "var(--other)", "stroke-dasharray": "2 3" },
  liveness: { stroke: "var(--muted)", "stroke-dasharray": "1 3" },
  clients: { stroke: "var(--get)" },
  log: { stroke: "var(--leader)", "stroke-dasharray": "10 20" },
  disk: { stroke: "var(--leader)", "stroke-width": 6, "stroke-dasharray": "5 20" },
};
export const messageStyle = (topic: string): Style => messageStyles[topic] ?? { stroke: "var(--put)" };

/** The bar on a node's vertical line for each status of that node. A follower, or an unknown status, has no bar. */
export const stretchStyles: Readonly<Partial<Record<LaneStretch["status"], Style>>> = {
  leader: { fill: "var(--leader)", stroke: "var(--leader)" },
  candidate: { fill: "var(--panel)", stroke: "var(--leader)", "stroke-dasharray": "3 2" },
  down: { fill: "var(--panel)", stroke: "var(--bad)", "stroke-dasharray": "1 4" },
  paused: { fill: "var(--panel)", stroke: "var(--leader)", "stroke-dasharray": "1 3" },
};
