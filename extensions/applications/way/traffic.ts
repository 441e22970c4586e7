// Reads what a run has recorded about all of its ids. The page does not carry that, but only the ways that are made from it.
import { filter, History } from "../../../history/index.js";
import { PackedHistory, type StorySources } from "../../../reports/index.js";
import type { Variant } from "../cells/cell.js";
import { hitLanded } from "../cells/events.js";
import { effectsIn, type Effects } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import type { TimedHit } from "./hits.js";

export interface Traffic {
  readonly effects: Effects;
  readonly requests: readonly TracedRequest[];
  /** The hits of the cells, if the run had any. */
  readonly hits: readonly TimedHit[];
  /** Set if only the ids of one variant take the way of the failed one, so that no other id can stand beside it. */
  readonly variant?: Variant | undefined;
}

export const wholeHistoryOf = ({ events }: StorySources["input"]): History =>
  events instanceof PackedHistory ? events.history : History.of([...events]);

export function trafficOf(history: History, requests: readonly TracedRequest[]): Traffic {
  const operations = filter(history, ({ function: name }) => name === "submit" || name === "effects");
  return { effects: effectsIn(operations, history.others), requests, hits: hitLanded.in(history.others) };
}
