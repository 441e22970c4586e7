// Derives the one log on which a group agrees from the decided (committed) logs of its nodes, and splits it by key.
//
// That log is evidence of what the system really did: a write that it lacks was lost, and a write that it has twice was
// applied twice. Such claims need the complete log, so the log of a group is not used if it has a gap.
import { plural } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Decided, JudgeGroup, LoggedCommand, NodeDecisions } from "../common/judge-input.js";
import { canonical } from "../common/values.js";
import { keysOf } from "../common/access.js";

export interface DecidedLogs {
  /** The commands on a key in log order. Null if the log is not completely known. */
  onKey(key: JsonValue): readonly LoggedCommand[] | null;
  groupOfKey(key: JsonValue): number;
  /** A warning for each group whose log was too long to keep, or lacks a part that every node had trimmed (deleted). */
  readonly gaps: readonly string[];
}

/**
 * Collects the logs that can serve as evidence. A group's log is used only if every member has reported its log, the
 * entries hold their commands, and a majority of the members agree. That log then contains every write that a member
 * has acknowledged, unless the members contradict each other, which agreement.ts reports.
 */
export function decidedLogs(
  decisions: readonly NodeDecisions[],
  groups: readonly JudgeGroup[],
  groupOfKey: (key: JsonValue) => number,
): DecidedLogs {
  const byGroup = new Map<number, ReadonlyMap<string, readonly LoggedCommand[]>>();
  const gaps: string[] = [];

  for (const { group, members } of groups) {
    const groupLogs = decisions.filter((nodeLog) => nodeLog.group === group);
    const truncated = groupLogs.find(({ isTooLong }) => isTooLong === true);
    if (truncated !== undefined) {
      gaps.push(
        `Minos kept only ${plural(truncated.decisions.length, "decision")} of group ${group}, so its log was not searched for acknowledged writes`,
      );
      continue;
    }

    const memberLogs = groupLogs.filter(({ node, isPartial }) => members.includes(node) && isPartial !== true);
    const log = memberLogs.length === members.length ? agreedLog(memberLogs, groupLogs) : null;
    if (log === null || log.some(({ command }) => command === undefined)) continue;

    // Indices count from 1, so a log without gaps is as long as its last index. Any missing entries were trimmed,
    // which is what a node does to its log after a snapshot.
    const trimmedCount = (log.at(-1)?.index ?? 0) - log.length;
    if (trimmedCount > 0) {
      gaps.push(
        `the nodes trimmed ${plural(trimmedCount, "decision")} of group ${group} before Minos had read that far, so its log was not searched for acknowledged writes`,
      );
      continue;
    }
    byGroup.set(group, commandsByKey(log));
  }

  const onKey = (key: JsonValue): readonly LoggedCommand[] | null => {
    const commands = byGroup.get(groupOfKey(key));
    return commands === undefined ? null : (commands.get(keyText(key)) ?? []);
  };
  return { onKey, groupOfKey, gaps };
}

function commandsByKey(log: readonly Decided[]): ReadonlyMap<string, readonly LoggedCommand[]> {
  const byKey = new Map<string, LoggedCommand[]>();
  for (const { command = null } of log) {
    if (command === null) continue;
    for (const key of keysOf(command)) byKey.getOrInsert(keyText(key), []).push(command);
  }
  return byKey;
}

/**
 * The log with which the most members agree, and among several such logs the longest. Null if no majority agrees with
 * any log. Its trimmed entries are filled in from any node that agrees with it, even from one that has left the group.
 */
function agreedLog(memberLogs: readonly NodeDecisions[], allLogs: readonly NodeDecisions[]): readonly Decided[] | null {
  const [best] = memberLogs
    .map((log) => ({ log, supporters: memberLogs.filter((memberLog) => agree(log, memberLog)).length }))
    .sort((left, right) => right.supporters - left.supporters || lastIndexOf(right.log) - lastIndexOf(left.log));
  if (best === undefined || best.supporters * 2 <= memberLogs.length) return null;

  const lastIndex = lastIndexOf(best.log);
  const isComplete = best.log.decisions.length >= lastIndex;
  if (isComplete) return best.log.decisions;

  const byIndex = new Map<number, Decided>();
  const agreeingLogs = allLogs.filter((log) => agree(best.log, log));
  for (const { decisions } of [...agreeingLogs, best.log])
    for (const decided of decisions) if (decided.index <= lastIndex) byIndex.set(decided.index, decided);
  return [...byIndex.values()].sort((left, right) => left.index - right.index);
}

const lastIndexOf = ({ decisions }: NodeDecisions): number => decisions.at(-1)?.index ?? 0;

/**
 * Compares two logs at their last common index, whose hash covers all earlier entries. Two logs without a common index
 * count as agreeing.
 */
function agree(leftLog: NodeDecisions, rightLog: NodeDecisions): boolean {
  let leftPosition = leftLog.decisions.length - 1;
  let rightPosition = rightLog.decisions.length - 1;
  for (;;) {
    const left = leftLog.decisions[leftPosition];
    const right = rightLog.decisions[rightPosition];
    if (left === undefined || right === undefined) return true;
    if (left.index === right.index) return left.hash === right.hash;
    if (left.index > right.index) leftPosition -= 1;
    else rightPosition -= 1;
  }
}

/** A system may store keys as strings, so 5 and "5" are the same key. */
function keyText(key: JsonValue): string {
  return typeof key === "string" ? key : canonical(key);
}
