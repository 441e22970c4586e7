// Prepares faults for drawing: the span of time in which each acted, the nodes that it hit, and a short text for its
// targets. A target is a node, such as `n1`, or a directed link, such as `n2>n1`.
import type { FaultRecord } from "../../payload.js";

export interface Span {
  readonly fromNs: number;
  readonly toNs: number;
}

/** A fault as it is drawn: when it acted and on whom. */
export interface FaultSpan extends Span {
  readonly record: FaultRecord;
  /** The nodes that the fault was aimed at (see `singledOut`). The charts tint the fault's time behind these nodes. */
  readonly nodes: ReadonlySet<string>;
}

/** Whether Minos saw the fault take effect at its target. */
export const isConfirmed = ({ state }: Pick<FaultRecord, "state">): boolean =>
  state !== "unconfirmed" && state !== "skipped";

/** A fault's title for places with little room. The title of a partition loses its leading word "partition". */
export const shortFaultTitle = ({ kind, title }: FaultRecord): string =>
  kind === "partition" ? title.replace(`${kind} `, "") : title;

/** The one node of a target such as `n1`, or the two nodes of a link such as `n2>n1`. */
const nodesOfTarget = (target: string): readonly string[] => target.split(">");

/**
 * The nodes that a fault was aimed at. If all its links touch the same node, as when a partition isolates that node,
 * the result is only that node. Otherwise it is every node that the targets name.
 */
export function singledOut(targets: readonly string[]): ReadonlySet<string> {
  // A target that is a single node becomes a list of one name, and a link a list of two.
  const links = targets.map(nodesOfTarget);
  const named = new Set(links.flat());
  if (links.every((link) => link.length === 1)) return named;
  const common = [...named].filter((node) => links.every((link) => link.includes(node)));
  return common.length > 0 ? new Set(common) : named;
}

/** A short text for targets, such as `n1, n3`, or `n2 ⇹ n1, n3` if the links of one node are hit in both directions. */
export function targetText(targets: readonly string[]): string {
  const links = targets.map(nodesOfTarget);
  if (links.every((link) => link.length === 1))
    return targets.length > 5 ? `${targets.length} nodes` : targets.join(", ");

  const isolated = singledOut(targets);
  const others = [...new Set(links.flat())].filter((node) => !isolated.has(node));
  if (isolated.size === 1) {
    const [node = ""] = isolated;
    const leaving = links.some(([from]) => from === node);
    const arriving = links.some(([, to]) => to === node);
    if (leaving && arriving) return `${node} ⇹ ${others.join(", ")}`;
    return `${node} ${leaving ? "→" : "←"} ${others.join(", ")}`;
  }
  return targets.length > 4 ? `${targets.slice(0, 4).join(", ")} and ${targets.length - 4} more` : targets.join(", ");
}

/**
 * A fault lasts from its request until Minos ends it. The confirmation of that end may come seconds later, because the
 * steps of a sequence are confirmed together. A fault that never ended lasts until `endNs`, unless it was skipped.
 */
export function faultSpans(faults: readonly FaultRecord[], endNs: number): readonly FaultSpan[] {
  return faults.map((record) => {
    const fromNs = record.requestedNs;
    const last = record.healRequestedNs ?? record.confirmedOffNs;
    const toNs = last ?? (record.state === "skipped" ? fromNs : endNs);
    return { record, fromNs, toNs, nodes: singledOut(record.targets) };
  });
}

/** The spans of time in which at least one fault acted, merged so that none overlap. Skipped faults do not count. */
export function mergedSpans(faults: readonly FaultSpan[]): readonly Span[] {
  const merged: { fromNs: number; toNs: number }[] = [];
  for (const { fromNs, toNs, record } of faults.toSorted((a, b) => a.fromNs - b.fromNs)) {
    if (record.state === "skipped") continue;
    const last = merged.at(-1);
    if (last !== undefined && fromNs <= last.toNs) last.toNs = Math.max(last.toNs, toNs);
    else merged.push({ fromNs, toNs });
  }
  return merged;
}

/** Faults that acted at some moment of a span. */
export function faultsDuring(faults: readonly FaultSpan[], fromNs: number, toNs: number): readonly FaultSpan[] {
  return faults.filter((fault) => fault.record.state !== "skipped" && fault.fromNs <= toNs && fault.toNs >= fromNs);
}
