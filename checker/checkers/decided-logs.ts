// Derives a group's agreed log from the logs of its nodes, and splits it by key.
import type { JsonValue } from "../../history/index.js";
import type { Decided, JudgeGroup, LoggedCommand, NodeDecisions } from "../common/judge-input.js";
import { addTo, canonical } from "../common/values.js";
import { keysOf } from "../common/access.js";

export interface DecidedLogs {
  /** The commands on a key in log order. Null if the log is not completely known. */
  onKey(key: JsonValue): readonly LoggedCommand[] | null;
  groupOfKey(key: JsonValue): number;
  /** A sentence for each group whose log was too long, or lacks a part that every node had trimmed. */
  readonly gaps: readonly string[];
}

/**
 * Collects the logs that can serve as evidence.
 * Every member of the group must report its log with commands, and a majority must agree. The log
 * then contains everything that a member answered from it, unless members contradict each other.
 */
export function decidedLogs(
  decisions: readonly NodeDecisions[],
  groups: readonly JudgeGroup[],
  groupOfKey: (key: JsonValue) => number,
): DecidedLogs {
  const byGroup = new Map<number, ReadonlyMap<string, readonly LoggedCommand[]>>();
  const gaps: string[] = [];
  for (const { group, members } of groups) {
    const all = decisions.filter((one) => one.group === group);
    const cut = all.find(({ isTooLong }) => isTooLong === true);
    if (cut !== undefined) {
      gaps.push(
        `Minos kept only ${cut.decisions.length} decisions of group ${group}, so its log was not searched for acknowledged writes`,
      );
      continue;
    }
    const own = all.filter((one) => members.includes(one.node) && one.isPartial !== true);
    const log = own.length === members.length ? agreedLog(own, all) : null;
    if (log === null || log.some(({ command }) => command === undefined)) continue;
    const missing = (log.at(-1)?.index ?? 0) - log.length;
    if (missing > 0) {
      gaps.push(
        `${missing} decisions of group ${group} were trimmed before Minos read them, so its log was not searched for acknowledged writes`,
      );
      continue;
    }
    const byKey = new Map<string, LoggedCommand[]>();
    for (const { command = null } of log)
      if (command !== null) for (const key of keysOf(command)) addTo(byKey, keyText(key), command);
    byGroup.set(group, byKey);
  }
  return {
    onKey: (key) => {
      const keys = byGroup.get(groupOfKey(key));
      return keys === undefined ? null : (keys.get(keyText(key)) ?? []);
    },
    groupOfKey,
    gaps,
  };
}

/**
 * The longest log that most members agree with; null without a majority.
 * Any node that agrees with it fills its gaps, also one that has left the group.
 */
function agreedLog(members: readonly NodeDecisions[], all: readonly NodeDecisions[]): readonly Decided[] | null {
  const ranked = members
    .map((one) => ({ one, friends: members.filter((other) => agree(one, other)).length }))
    .sort((left, right) => right.friends - left.friends || endOf(right.one) - endOf(left.one));
  const [best] = ranked;
  if (best === undefined || best.friends * 2 <= members.length) return null;
  const end = endOf(best.one);
  if (best.one.decisions.length >= end) return best.one.decisions;
  const byIndex = new Map<number, Decided>();
  for (const { decisions } of [...all.filter((other) => agree(best.one, other)), best.one])
    for (const decided of decisions) if (decided.index <= end) byIndex.set(decided.index, decided);
  return [...byIndex.values()].sort((left, right) => left.index - right.index);
}

const endOf = ({ decisions }: NodeDecisions): number => decisions.at(-1)?.index ?? 0;

/** Compares two logs at their last common index. The hash covers all earlier entries. */
function agree({ decisions: one }: NodeDecisions, { decisions: other }: NodeDecisions): boolean {
  for (let here = one.length - 1, there = other.length - 1; ;) {
    const left = one[here];
    const right = other[there];
    if (left === undefined || right === undefined) return true;
    if (left.index === right.index) return left.hash === right.hash;
    if (left.index > right.index) here -= 1;
    else there -= 1;
  }
}

/** A system may store keys as strings, so 5 and "5" are the same key. */
function keyText(key: JsonValue): string {
  return typeof key === "string" ? key : canonical(key);
}
