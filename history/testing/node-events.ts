// Node events for tests, with a plausible detail for everything that a test does not care about.
import type { NodeDetails, NodeEvent } from "../index.js";

const usualDetails: NodeDetails = {
  started: { pid: 100, incarnation: "1" },
  exited: { code: null, signal: null, log_tail: [] },
  panic: { line: "" },
  "leader-change": { group: 0, from: "", to: "" },
  refused: { reason: "its disk is damaged" },
  "protocol-error": { mistake: "no-reply", message: "", thread: null },
  assertion: { id: "a", state: "reached" },
};

/** An expected event of this kind, unless `more` says otherwise. */
export function nodeEvent<What extends keyof NodeDetails>(
  what: What,
  node: string,
  time: number,
  more: { readonly expected?: boolean; readonly detail?: Partial<NodeDetails[What]> } = {},
): NodeEvent<What> {
  const detail = { ...usualDetails[what], ...more.detail };
  return { type: "node", time, node, what, expected: more.expected ?? true, detail };
}
