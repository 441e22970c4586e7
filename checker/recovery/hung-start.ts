// Finds a node that hangs while it starts after a restart.
//
// The other members of its group may hide such a node from the clients, but the next crash then takes the majority. A
// node hangs if its process runs, no request has succeeded through it since its start, and one of these holds:
//
// - Its status never said that it is ready. This also covers a node that has no clients of its own.
// - It must answer its clients, and their requests kept failing. This covers a node that opens its port before it has
//   recovered, and so looks ready.
//
// A start may just be slow, and Minos cannot see whether it makes progress: a node that spins uses the processor too,
// and one that retries in vain writes to its log. So the node gets the recovery bound, and at least a multiple of the
// time that the first boot took. Both count from when no fault could hold it up any longer.
import { lackedProcess, type NodeEvent, type TimeNs } from "../../history/index.js";
import { dueNs } from "../common/events.js";
import { seconds } from "../explain/moments.js";
import { isOutOfService, latestStartsAndExits } from "./progress.js";
import { describeTries, whyRefusalsMayBeUsual } from "./symptom.js";
import type { RecoveringRun, Symptom } from "./symptom.js";

/** A restart may take this many times as long as the first boot of the whole cluster, because it has data to load. */
export const bootsPerRestart = 3;

/** A node that looks ready must have failed this many requests. */
const minTries = 5;

/** Finds the nodes that hang. The members of `skippedGroups` are left out. */
export function findHungStarts(run: RecoveringRun, skippedGroups: ReadonlySet<number>): readonly Symptom[] {
  const { groups, nodes = [] } = run;
  // A spare that is outside of every group has no duties.
  const inService = new Set([...nodes, ...groups.flatMap(({ members }) => members)]);
  const skipped = groups.filter(({ group }) => skippedGroups.has(group)).flatMap(({ members }) => members);
  const isJudged = (node: string): boolean =>
    inService.has(node) && !skipped.includes(node) && !isOutOfService(node, run);

  const starts = [...latestStartsAndExits(run.history).values()].filter(({ what }) => what === "started");
  return starts.filter(({ node }) => isJudged(node)).flatMap((start) => symptomOfStart(start, run) ?? []);
}

function symptomOfStart({ node, time: startNs }: NodeEvent, run: RecoveringRun): Symptom | null {
  const { history, faults, boundMs, firstBootMs = 0 } = run;
  const calmSinceNs = faults.reduce((maxNs, { healRequested }) => Math.max(maxNs, healRequested ?? 0), startNs);
  const tries = failedRequestsSince(node, startNs, run)?.filter((index) => history.callNs(index) >= calmSinceNs);
  if (tries === undefined) return null;

  const unreadyUntilNs = neverReadyUntil(node, startNs, run);
  const wasNeverReady = unreadyUntilNs !== null;
  const failsItsClients = hasFailedItsClients(node, startNs, tries, run);
  if (!wasNeverReady && !failsItsClients) return null;

  const [firstTry = 0] = tries;
  const fromNs = wasNeverReady ? calmSinceNs : dueNs(history, firstTry);
  const untilNs = unreadyUntilNs ?? history.completedNs(tries.at(-1) ?? 0);
  const waitedNs = Math.max(0, untilNs - fromNs);
  const isLongEnough = waitedNs >= Math.max(boundMs, bootsPerRestart * firstBootMs) * 1e6;
  // A leader that comes back as a follower is ready, and may rightly refuse its clients as the other followers do.
  const doubtOfRefusals = wasNeverReady ? null : whyRefusalsMayBeUsual(tries, run);

  const readiness = wasNeverReady ? "never got ready" : "looked ready";
  const requests =
    tries.length === 0
      ? ` in ${(waitedNs / 1e9).toFixed(1)} s without a fault`
      : `, and served no request (${describeTries(tries, waitedNs, history)})`;
  const firstBoot = `the first boot took ${(firstBootMs / 1000).toFixed(1)} s`;
  return {
    shape: "start",
    seen: `node ${node} did not come back after its restart at ${seconds(startNs)}, although ${firstBoot}: it ran, ${readiness}${requests}`,
    key: null,
    tries,
    deadlineNs: Math.min(history.endNs, Math.max(startNs, run.quietSinceNs) + boundMs * 1e6),
    doubt: isLongEnough ? doubtOfRefusals : "a slow start may take longer than that",
  };
}

/**
 * The time of a node's last status, if the node was not seen to be ready since its start. Null if it was, or if its
 * statuses had not said so before that start either, and so mean nothing.
 */
function neverReadyUntil(node: string, startNs: TimeNs, run: RecoveringRun): TimeNs | null {
  const { statuses = [], faults, quietSinceNs, boundMs } = run;
  // The nemesis asks for statuses of its own, and confirms the end of a fault only when its node is ready.
  if (faults.some(({ targets, confirmedOff }) => targets.includes(node) && (confirmedOff ?? 0) > startNs)) return null;

  const samples = statuses.filter((sample) => sample.node === node);
  const lastReadyNs = samples.findLast(({ isReady }) => isReady === true)?.timeNs ?? Infinity;
  const lastNs = samples.at(-1)?.timeNs ?? 0;

  // A node that exits by design may have recovered, and then start once more just before the run ends.
  const hadRecovered = lastReadyNs >= quietSinceNs;
  if (hadRecovered && lastNs - startNs < boundMs * 1e6) return null;
  return lastReadyNs < startNs && lastNs > startNs ? lastNs : null;
}

/** The requests that were sent through a node since a time, if all of them failed. Null if one succeeded. */
function failedRequestsSince(node: string, sinceNs: TimeNs, { history, setup }: RecoveringRun): number[] | null {
  const failed: number[] = [];
  for (let index = history.calledBy(sinceNs); index < history.length; index++) {
    if (history.node(index) !== node || history.completedNs(index) === Infinity) continue;
    if (history.outcome(index) !== "ok") failed.push(index);
    else if (setup?.declared?.passive?.includes(history.function(index)) !== true) return null;
  }
  return failed.filter((index) => !lackedProcess(history.at(index)?.error ?? ""));
}

/** Whether the node must answer its clients, did so before its restart, and has refused enough requests since. */
function hasFailedItsClients(node: string, startNs: TimeNs, tries: readonly number[], run: RecoveringRun): boolean {
  const { history, nodes = [], onlyLeaderServes = false } = run;
  if (onlyLeaderServes || !nodes.includes(node) || tries.length < minTries) return false;

  const servedBefore = (index: number): boolean =>
    history.node(index) === node && history.outcome(index) === "ok" && history.callNs(index) <= startNs;
  return history.count(servedBefore) > 0 && tries.some((index) => history.phase(index) === "final-read");
}

/**
 * Whether a member of the group was started so shortly before the group's first answer that its start explains the
 * delay. Such a recovery was slow, but it did make progress.
 */
export function isExplainedByStart(group: number, answeredNs: TimeNs, run: RecoveringRun): boolean {
  const members = run.groups.find((candidate) => candidate.group === group)?.members ?? [];
  const earliestNs = answeredNs - bootsPerRestart * (run.firstBootMs ?? 0) * 1e6;
  return [...latestStartsAndExits(run.history).values()].some(
    ({ node, what, time }) => what === "started" && members.includes(node) && time > earliestNs && time < answeredNs,
  );
}
