// Finds the nodes behind an outage: those that never served again after a restart, and the replicas that were stuck.
// Clients see only errors, so without this diagnosis a verdict would blame the client, the set-up or the wrong node.
import { plural } from "../../common/index.js";
import type { NodeEvent, TimeNs } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import type { PackedRun } from "../common/packed-run.js";
import type { CheckerResult } from "../common/verdict.js";
import { seconds } from "../explain/moments.js";
import { replicasStuckAt } from "../recovery/lagging-replicas.js";

/** The nodes that explain an outage. */
export interface NodesBehindOutage {
  /** One sentence, without a capital letter and a full stop, that begins with the name of a node. */
  readonly description: string;
  /** Whether some node did not come back after a restart. Otherwise only stuck replicas are named. */
  readonly isAnyNotBack: boolean;
}

/**
 * Names the replicas that were stuck at `atNs`, and the nodes that did not come back. Null if there are none. While a
 * replica is stuck, a node that is ready may only lack a majority, so such a node is not blamed then.
 */
export function nodesBehindOutage(run: PackedRun, atNs: TimeNs | null): NodesBehindOutage | null {
  const stuck = atNs === null ? null : replicasStuckAt(atNs, run);
  const isReady = (node: string): boolean => run.statuses?.findLast((sample) => sample.node === node)?.isReady === true;
  const notBack = nodesNotBack(run, (node) => stuck === null || !isReady(node));

  const descriptions = [stuck, notBack].filter((description) => description !== null);
  return descriptions.length === 0 ? null : { description: descriptions.join("; "), isAnyNotBack: notBack !== null };
}

/** The violation of a node that hangs while it starts names that node, so only stuck replicas are added to it. */
const hungStartFingerprint = "unavailable/availability/start";

/**
 * A replica that is stuck, or a node that did not come back after a restart, often explains a missed time bound. So the
 * first violation names such nodes.
 */
export function withNodesBehindOutage(result: CheckerResult, run: PackedRun): CheckerResult {
  const [first, ...rest] = result.violations;
  if (first === undefined || result.isBoundByTime !== true) return result;

  // Only an outage is explained by a stuck replica. The other results that depend on time name their replicas themselves.
  const outageNs = first.checker === "availability" ? first.timeNs : null;
  const isHungStart = first.fingerprint === hungStartFingerprint;
  const description = isHungStart
    ? replicasStuckAt(outageNs ?? 0, run)
    : (nodesBehindOutage(run, outageNs)?.description ?? null);
  if (description === null) return result;
  return { ...result, violations: [{ ...first, message: `${first.message} Node ${description}.` }, ...rest] };
}

/** Names each node that was started again and has not served since, in one sentence. Null if there is none. */
function nodesNotBack(run: PackedRun, mayBeBlamed: (node: string) => boolean): string | null {
  const events = run.history.others.filter((event): event is NodeEvent => event.type === "node");
  const descriptions = [...Map.groupBy(events, ({ node }) => node)]
    .filter(([node]) => mayBeBlamed(node))
    .map(([node, eventsOfNode]) => describeIfNotBack(node, eventsOfNode, run))
    .filter((description) => description !== null);
  return descriptions.length === 0 ? null : descriptions.join("; ");
}

function describeIfNotBack(node: string, events: readonly NodeEvent[], run: PackedRun): string | null {
  const { history, onlyLeaderServes = false } = run;
  const starts = events.filter(({ what }) => what === "started");
  // A node that has found its disk damaged, and refuses to serve, is right not to come back.
  if (starts.length === 0 || events.some(({ what }) => what === "refused")) return null;

  // If a node gets no requests of its own, an operation that succeeds on any node counts as a sign that it is back.
  const hasClients = !onlyLeaderServes && history.count((index) => history.node(index) === node) > 0;
  const concernsNode = (index: number): boolean => !hasClients || history.node(index) === node;
  // The index of the last operation that the node served, or -1.
  let lastServed = history.length - 1;
  while (lastServed >= 0 && !(history.outcome(lastServed) === "ok" && concernsNode(lastServed))) lastServed -= 1;
  if (lastServed < 0) return null;

  // Find the first start after the node's last success. It counts only if some operation was tried afterwards.
  const restartNs = starts.find(({ time }) => time > history.completedNs(lastServed))?.time;
  if (restartNs === undefined) return null;
  const isAfterRestart = (index: number): boolean => history.callNs(index) >= restartNs && concernsNode(index);
  if (history.count(isAfterRestart) === 0) return null;

  const exits = events.filter(({ what, time }) => what === "exited" && time > restartNs).length;
  const state = exits === 0 ? "it runs" : `it ended ${plural(exits, "time")} since`;
  const through = hasClients ? " through it" : "";
  const errors = withCommonestError(history.where(isAfterRestart));
  return `${node} did not come back after its restart at ${seconds(restartNs)}: ${state}, and no operation has succeeded${through}${errors}`;
}
