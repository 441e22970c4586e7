// Judges the admin actions that the system has acknowledged, and that have had no effect (cluster/admin-actions.ts).
//
// A fault may undo an action between its acknowledgement and the look at its effect, as a power cut undoes a snapshot, or
// a second transfer of leadership undoes the first. The author of an action need not think of all that. An action counts
// as a violation only if nothing else has happened to the cluster meanwhile, and is a warning otherwise.
import { packedRunOf, resultOf, systemViolation } from "../../../checker/index.js";
import type { Checker, FaultSpan, Violation } from "../../../checker/index.js";
import type { ActionWithoutEffect } from "../../../cluster/index.js";
import { nodeEvents, type HistoryEvent, type TimeNs } from "../../../history/index.js";
import { actsLikeScheduler, actsOnClients, asksOneNodeForAction, damagesDisks } from "../../../nemesis/index.js";
import type { Observer, RunContext } from "../observer.js";

const checkerName = "admin actions";

/** An action without effect, with the time of its request and the time at which the effect was seen to be missing. */
export interface TimedAction extends Omit<ActionWithoutEffect, "tookMs"> {
  readonly fromNs: TimeNs;
  readonly toNs: TimeNs;
}

export function collectMissingEffects({ cluster, recording }: RunContext): Observer | null {
  if (cluster.adminActions === undefined) return null;

  const actions: TimedAction[] = [];
  cluster.adminActions.onMissingEffect(({ tookMs, ...action }) => {
    if (!recording.isOn) return;

    const toNs = recording.nowNs();
    actions.push({ ...action, fromNs: Math.max(0, Math.floor(toNs - tookMs * 1e6)), toNs });
  });

  const checker: Checker = {
    name: checkerName,
    check(run) {
      const { faults, history } = packedRunOf(run);
      const { violations, warnings } = judgeMissingEffects(actions, faults, history.others);
      return { ...resultOf(checkerName, violations), warnings };
    },
  };
  return {
    get checker() {
      return actions.length === 0 ? undefined : checker;
    },
  };
}

export function judgeMissingEffects(
  actions: readonly TimedAction[],
  faults: readonly FaultSpan[],
  events: readonly HistoryEvent[],
): { readonly violations: readonly Violation[]; readonly warnings: readonly string[] } {
  const violations: Violation[] = [];
  const warnings: string[] = [];

  for (const action of actions) {
    const { name, node, seen, fromNs, toNs } = action;
    const facts = `${node} acknowledged the admin action ${name}, but ${seen}`;
    const excuse = excuseFor(action, faults, events);

    if (excuse === null) {
      const violation = systemViolation("admin action without effect", checkerName, name, toNs, `${facts}.`);
      violations.push({ ...violation, window: { fromNs, likelyNs: fromNs, toNs } });
    } else warnings.push(`${facts}; that is no violation, because ${excuse}`);
  }
  return { violations, warnings };
}

const canUndoActions = ({ kind }: FaultSpan): boolean => !actsOnClients(kind) && !actsLikeScheduler(kind);

/** What else may explain the missing effect, as a clause after "because". Null if nothing does. */
function excuseFor(
  { fromNs, toNs }: TimedAction,
  faults: readonly FaultSpan[],
  events: readonly HistoryEvent[],
): string | null {
  const begun = faults.filter(({ requested, trouble }) => (requested ?? Infinity) <= toNs && trouble?.stage !== "void");
  if (begun.some(({ kind }) => damagesDisks(kind))) return "a fault had damaged a disk";

  const overlapping = begun.filter(canUndoActions).filter(({ confirmedOff }) => (confirmedOff ?? Infinity) >= fromNs);
  const ownFault = overlapping.findLast(asksOneNodeForAction);
  const otherFault = overlapping.find((fault) => fault !== ownFault);
  if (otherFault !== undefined) return `fault ${otherFault.fault} (${otherFault.kind}) was on meanwhile`;

  const exit = nodeEvents(events, "exited").find(({ time }) => time >= fromNs && time <= toNs);
  return exit === undefined ? null : `${exit.node} ended meanwhile`;
}
