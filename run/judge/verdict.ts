// Gives the judge what a run has recorded, and the checkers of its workload, system and cluster.
import { answersOfDownNodes, judge, showsWhomClientsReach, withWarnings } from "../../checker/index.js";
import type { Checker, JudgeInput, Verdict } from "../../checker/index.js";
import type { History } from "../../history/index.js";
import { damageChecker, timingOf } from "../../nemesis/index.js";
import { signaturesOf } from "../../workloads/index.js";
import { canaryOf } from "../canary/index.js";
import { judgedStatuses } from "../judged-statuses.js";
import { effectiveFaults, withDocumentation } from "./documented.js";
import type { Executed } from "../execute/execution.js";
import { fileChangesChecker, withFileCauses } from "./file-changes.js";
import { withKnownBugs } from "./known-bugs.js";
import { servingIn } from "../prepare/prepare.js";
import { withClientCauses, withLibraryFlaws } from "./client-causes.js";
import { withInitialValueCause } from "./initial-value-cause.js";
import type { PreparedTest } from "../prepare/test.js";
import type { SnapshotCounts } from "../execute/snapshots.js";
import { notTestedIfBypassed } from "./broken-connections.js";
import { entriesOfStatuses, gapsOfWrittenOnce } from "./not-tested/entries.js";
import { testedIn } from "./not-tested/list.js";

/** Judges a run. `more` adds to or overrides the settings from the plan. */
export function verdictOf(run: Executed, test: PreparedTest, history: History, more: Partial<JudgeInput>): Verdict {
  const { plan, system, workload } = test;
  const { samples, snapshots, untriedPoints, observedPoints } = run;
  const events = history.others;
  const faults = effectiveFaults(events);
  const reach = reachOf(test);
  const isVirtual = test.on.isVirtual === true;
  // Logs and keys that retire keep their damage until the final reads.
  const needsWrittenOnce = timingOf(plan.nemesis) === "paced" && !(workload.createsKeys ?? workload.hasOwnFinalReads);
  const { tested, notTested, unknown } = testedIn({
    history,
    system,
    workload: test.workload,
    consistency: plan.consistency,
    groups: run.groups,
    // Faults of nodes that the clients do not talk to have tested nothing.
    faults: answersOfDownNodes(history, reach) === null ? faults : [],
    samples,
    snapshots,
    untriedPoints,
    observedPoints,
    further: [
      ...(run.writtenOnce
        ? gapsOfWrittenOnce(run.writtenOnce.coverage)
        : needsWrittenOnce
          ? [entriesOfStatuses.noWrittenOnce]
          : []),
      ...notTestedIfBypassed(events),
    ],
    mayMissNodes: !isVirtual && !showsWhomClientsReach(history, reach, servingIn(test).answering),
    isVirtual,
    isOpaque: test.subject?.hasStatus === false,
  });
  // A run that ended early has another reason, and had no chance to find its witnesses.
  const testedNothing = unknown.length > 0 && run.cutShort === null && !run.endedByViolation;
  const witness = testedNothing
    ? { name: "witness", check: () => ({ valid: "unknown" as const, unknown }) }
    : undefined;
  const verdict = judge({
    mode: "run",
    events: history,
    checker: test.workload.checker,
    others: [
      system.checker,
      ...run.checkers,
      damageChecker(system, events),
      fileChangesChecker(events),
      run.writtenOnce?.evidence,
      snapshots && snapshotFigures(snapshots),
      witness,
    ],
    consistency: plan.consistency,
    initial: system.initialValue,
    budget: { timeMs: plan.checker.time_ms, memoryMb: plan.checker.memory_mb },
    requirements: plan.requirements,
    expectedFaults: run.faults,
    ...circumstancesOf(run, test),
    clientsRoute: system.clientsRoute ?? false,
    ...reach,
    keys: run.workload?.keys ?? [],
    setup: run.workload?.setup,
    groups: run.groups,
    groupOfKey: (key) => system.groupOfKey(key, run.groups),
    ...(system.guaranteesRecovery === false
      ? {}
      : { recoveryBoundMs: plan.recovery_bound_ms, statuses: judgedStatuses(run.samples), decisions: run.decisions }),
    endedByViolation: run.endedByViolation,
    seenLive: run.seenLive,
    notTested,
    tested,
    ...more,
  });
  // A client command replaces the library of the system.
  const isCommand = system.clientCommand !== undefined;
  const flaws = isCommand ? [] : (system.libraryFlaws ?? []);
  const explained =
    canaryOf(verdict) === null ? withFileCauses(withClientCauses(verdict, history, isCommand), history) : verdict;
  const isBeyondTolerance = faults.some(({ kind, isTolerated }) => kind.startsWith("clock-") && isTolerated !== true);
  const beyond = "a clock was more wrong than the system says that it tolerates, so this violation need not be a bug";
  const warnings = verdict.valid === false && isBeyondTolerance ? [beyond] : [];
  const hinted =
    canaryOf(verdict) === null ? withInitialValueCause(explained, history, system.initialValue) : explained;
  const advised = withLibraryFlaws(withWarnings(hinted, warnings), flaws, history);
  return withKnownBugs(withDocumentation(advised, system.documentedWeaknesses ?? [], faults), test.bugs ?? [], events);
}

/** What tells whether the operations have reached the nodes, and have had an effect there. */
function reachOf(test: PreparedTest) {
  const { system, workload } = test;
  const signatures = Object.fromEntries(signaturesOf(workload));
  for (const name of system.buffered ?? []) signatures[name] = { ...signatures[name], buffered: true };
  return { signatures, routesTo: system.routesTo ?? servingIn(test).servers };
}

/** What the checkers of the answers know of a run. Its stored history keeps this too. */
export function circumstancesOf(run: Executed, test: PreparedTest) {
  const { answering, onlyLeaderServes } = servingIn(test);
  const { reason = null, cause } = run.cutShort ?? {};
  return { nodes: answering, onlyLeaderServes, interrupted: reason, interruptedByClient: cause === "client" };
}

/** Puts the counts into the verdict. They never decide it. */
const snapshotFigures = ({ taken, sent }: SnapshotCounts): Checker => ({
  name: "snapshots",
  check: () => {
    const ofSent = sent === null ? [] : [{ name: "snapshots sent", value: sent }];
    return { valid: true, figures: [{ name: "snapshots taken", value: taken }, ...ofSent] };
  },
});
