// Finds the nodes that did not come back after a restart. Only their errors reach the clients, so without
// this a verdict would blame the client or the set-up.
import { plural } from "../../common/index.js";
import { type NodeEvent } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import { groupBy } from "../common/values.js";
import { seconds } from "../explain/moments.js";

/** Names each node that was started again and has not served since, in one sentence. Null if there is none. */
export function nodesNotBack({ history, onlyLeaderServes = false }: PackedRun): string | null {
  const events = history.others.filter((event): event is NodeEvent => event.type === "node");
  const sentences = [...groupBy(events, ({ node }) => node)].flatMap(([node, own]) => {
    const starts = own.filter(({ what }) => what === "started");
    if (starts.length === 0 || own.some(({ what }) => what === "refused")) return [];
    // Any answer speaks for a node that gets no requests of its own.
    const isAsked = !onlyLeaderServes && history.count((index) => history.node(index) === node) > 0;
    const isOwn = (index: number): boolean => !isAsked || history.node(index) === node;
    let served = history.length - 1;
    while (served >= 0 && !(history.outcome(served) === "ok" && isOwn(served))) served -= 1;
    const sinceNs = served < 0 ? undefined : starts.find(({ time }) => time > history.completedNs(served))?.time;
    if (sinceNs === undefined) return [];
    const isLater = (index: number): boolean => history.callNs(index) >= sinceNs && isOwn(index);
    if (history.count(isLater) === 0) return [];
    const exits = own.filter(({ what, time }) => what === "exited" && time > sinceNs).length;
    const how = exits === 0 ? "it runs" : `it ended ${plural(exits, "time")} since`;
    const errors = withCommonestError(history.where(isLater));
    return `${node} did not come back after its restart at ${seconds(sinceNs)}: ${how}, and no operation has succeeded${isAsked ? " through it" : ""}${errors}`;
  });
  return sentences.length === 0 ? null : sentences.join("; ");
}
