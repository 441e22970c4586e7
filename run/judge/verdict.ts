// Turns the record of a run into its verdict, in three steps:
//
// 1. List what the run has tested and what it has not (not-tested/).
// 2. Give the history to `judge` of checker/, with the checkers of the workload, the system and the run.
// 3. Annotate the violations with possible causes and with what is known about them (annotations.ts).
import { answersOfDownNodes, judge, showsWhomClientsReach, hasSessions } from "../../checker/index.js";
import type {
  Checker,
  FaultSpan,
  JudgeInput,
  NotTested,
  Observed,
  Verdict,
  WorkloadFacts,
} from "../../checker/index.js";
import { runnerEvents, workloadHistories, type History } from "../../history/index.js";
import { damageChecker, kindsWith, lossByKindOf, trialsIn } from "../../nemesis/index.js";
import { functionsOfRun, functionsToCall, partsOf, signaturesOf } from "../../workloads/index.js";
import { excusesOfFaults } from "../excuses.js";
import { judgedStatuses } from "../judged-statuses.js";
import { servingIn, workloadOptionsOf } from "../prepare/prepare.js";
import { requirementsOfWhole, requirementsOfWorkload } from "../prepare/requirements.js";
import { workloadsOfRun } from "../prepare/sharing.js";
import type { PreparedTest } from "../prepare/test.js";
import type { RunRecord, SnapshotCounts } from "../run-record.js";
import { annotate } from "./annotations.js";
import { notTestedIfBypassed } from "./broken-connections.js";
import { effectiveFaults } from "./documented.js";
import { boundOf } from "../prepare/plan.js";
import { fileChangesChecker } from "./file-changes.js";
import { notTestedUnlessHeld } from "./held-threads.js";
import { withAdvice } from "./not-tested/advice.js";
import { mergeLists, type ListsOfRun } from "./not-tested/by-workload.js";
import { entriesOfStatuses, gapsOfWrittenOnce } from "./not-tested/entries.js";
import { testedIn, type ListInput, type TestedLists } from "./not-tested/list.js";
import { notTestedBetweenTrials } from "./not-tested/skipped-checks.js";
import { notTestedFamilies } from "./not-tested/untried-families.js";

/** Judges a run. The `overrides` add to the judge's input, or replace what the plan says. */
export function verdictOf(
  record: RunRecord,
  test: PreparedTest,
  history: History,
  overrides: Partial<JudgeInput>,
): Verdict {
  const { system, workload } = test;
  const events = history.others;
  const faults = effectiveFaults(events);
  const lists = listTested(record, test, history, faults);

  const verdict = judge({
    ...observedIn(record, test, history),
    events: history,
    checker: workload.checker,
    others: [
      system.checker,
      ...record.checkers,
      damageChecker(system, events),
      fileChangesChecker(events),
      record.writtenOnce?.checker,
      record.snapshots && snapshotFigures(record.snapshots),
      nothingTestedChecker(record, lists),
      warningsChecker(lists),
    ],
    awaits: record.awaits,
    seenLive: record.seenLive,
    notTested: lists.notTested,
    tested: lists.tested,
    ...overrides,
  });

  const workloads = verdict.workloads?.map((ofWorkload) => ({
    ...ofWorkload,
    notTested: lists.notTestedByWorkload?.get(ofWorkload.name) ?? [],
  }));
  return annotate(workloads === undefined ? verdict : { ...verdict, workloads }, {
    test,
    history,
    faults,
    groups: record.groups,
  });
}

/** What the checkers know of a run besides its events. */
export function observedIn(record: RunRecord, test: PreparedTest, history: History): Omit<Observed, "events"> {
  const { plan, system, workload } = test;
  const events = history.others;
  const faults = effectiveFaults(events);

  // Only a system that promises to recover must serve again, and must bring its replicas up to date.
  const recovery =
    system.guaranteesRecovery === false
      ? {}
      : {
          recoveryBoundMs: plan.recovery_bound_ms,
          // A server's own bound says nothing about the work of an application on top of it, but it holds for the server.
          isBoundAssumed: boundOf(plan).is_bound_assumed === true && system.defaults?.recovery_bound_ms === undefined,
          firstBootMs: record.bootMs,
          excuses: excusesOfFaults({
            system,
            groups: record.groups,
            events,
            faults,
            isVirtual: test.on.isVirtual === true,
          }),
          statuses: judgedStatuses(record.samples),
          decisions: record.decisions,
        };

  return {
    mode: "run",
    consistency: plan.consistency,
    initial: system.initialValue,
    budget: { timeMs: plan.checker.time_ms, memoryMb: plan.checker.memory_mb },
    requirements: workload.parts === undefined ? plan.requirements : requirementsOfWhole(plan.requirements),
    expectedFaults: record.faults,
    lossByKind: lossByKindOf(kindsWith(system.faults)),
    ...circumstancesOf(record, test),
    clientsRoute: system.clientsRoute ?? false,
    ...clientPathsOf(test),
    keys: record.workload?.keys ?? [],
    setup: record.workload?.setup,
    functions: functionsToCall(workload, system),
    workloads: workload.parts && factsOfWorkloads(record, test),
    groups: record.groups,
    services: system.services,
    groupOfKey: (key) => system.groupOfKey(key, record.groups),
    ...recovery,
    endedByViolation: record.endedByViolation,
  };
}

/** What holds for each of several workloads in place of what holds for the whole run. */
function factsOfWorkloads(record: RunRecord, test: PreparedTest): readonly WorkloadFacts[] {
  const { plan } = test;
  return workloadsOfRun(test.workload, workloadOptionsOf(test, record.groups), record.workload).map((running) => {
    const { workload, setup } = running;
    const required = requirementsOfWorkload(plan, running);
    const { signatures } = clientPathsOf({ ...test, workload });
    // Planting errors in copies of a history takes long, so it is done only where a requirement needs its result.
    const needsCorruptions =
      (required.requirements.exposing_read_share ?? required.requirements.exposing_reads_near_faults) !== undefined;
    const corruptions = needsCorruptions ? {} : { corruptions: { count: 0 } };
    const functions = functionsToCall(workload, test.system);
    return { name: workload.name, keys: running.keys(), setup, functions, signatures, ...required, ...corruptions };
  });
}

function listTested(record: RunRecord, test: PreparedTest, history: History, faults: readonly FaultSpan[]): ListsOfRun {
  const clientPaths = clientPathsOf(test);
  const isVirtual = test.on.isVirtual === true;
  // If a node has answered while it was down, the clients talk to something else, and the faults have tested nothing.
  const hasDownNodeAnswered = answersOfDownNodes(history, clientPaths) !== null;

  const isOpaque = test.subject?.hasStatus === false;

  const input: ListInput = {
    history,
    system: test.system,
    workload: functionsOfRun(test.workload, record.workload?.setup),
    consistency: test.plan.consistency,
    groups: record.groups,
    faults: hasDownNodeAnswered ? [] : faults,
    platform: record.platform,
    samples: record.samples,
    snapshots: record.snapshots,
    untriedPoints: record.untriedPoints,
    observedPoints: record.observedPoints,
    furtherEntries: [
      ...notTestedByWrittenOnce(record, test),
      ...notTestedBetweenTrials(record.skippedChecks, runnerEvents(history.others, "trial-begin").length),
      ...notTestedFamilies(test.plan.nemesis, history.others),
      ...notTestedIfBypassed(history.others),
      ...notTestedUnlessMoved(history, test),
      ...(isVirtual ? [] : notTestedUnlessHeld(history.others, record.capabilities["hold-threads"])),
    ],
    mayMissNodes: !isVirtual && !isOpaque && !showsWhomClientsReach(history, clientPaths, servingIn(test).answering),
    isVirtual,
  };

  const ofWorkloads = workloadHistories(history).map((ofWorkload, index) => {
    const part = partsOf(test.workload)[index] ?? test.workload;
    const workload = functionsOfRun(part, record.workload?.parts?.[index]?.setup);
    const { consistency } = ofWorkload.workload;
    return { ...testedIn({ ...input, history: ofWorkload, workload, consistency }), history: ofWorkload };
  });
  const lists = ofWorkloads.length === 0 ? testedIn(input) : mergeLists(ofWorkloads);

  const { groups, capabilities } = record;
  const situation = { system: test.system, plan: test.plan, groups, capabilities, isOpaque };
  return { ...lists, notTested: withAdvice(lists.notTested, situation) };
}

/** Under a model with sessions, the load of registers moves some of them, but only if the client allows that. */
function notTestedUnlessMoved(history: History, test: PreparedTest): readonly NotTested[] {
  const { servers, clientsRoute } = servingIn(test);
  const couldMove = servers.length > 1 && !clientsRoute && test.workload.functions.includes("put");
  if (!couldMove || !hasSessions(test.plan.consistency)) return [];

  const hasMoved = runnerEvents(history.others, "resumed-session").some(
    ({ detail }) => detail.moved_from !== undefined,
  );
  return hasMoved ? [] : [entriesOfStatuses.noMovedSession];
}

/**
 * Whether the run may have missed a write that a replica has skipped. A load that overwrites its keys repairs such a
 * replica, so only keys that are written once can show the bug (../execute/between-trials/written-once.ts).
 */
function notTestedByWrittenOnce({ writtenOnce }: RunRecord, { plan, workload }: PreparedTest): readonly NotTested[] {
  if (writtenOnce !== undefined) return gapsOfWrittenOnce(writtenOnce.coverage);

  // A workload that keeps moving on to new keys, or that has final reads of its own (such as one that only appends), is
  // assumed not to overwrite the damage, and so needs no such keys.
  const keepsDamage = partsOf(workload).some((part) => part.createsKeys ?? part.hasOwnFinalReads ?? false);
  return trialsIn(plan.nemesis).length > 0 && !keepsDamage ? [entriesOfStatuses.noWrittenOnce] : [];
}

/**
 * The checker that makes a run unknown if its faults have tested nothing. A run that ended early does not get it,
 * because its faults had no chance, and its verdict has another reason already.
 */
function nothingTestedChecker(record: RunRecord, { unknown }: TestedLists): Checker | undefined {
  const hasEndedEarly = record.cutShort !== null || record.endedByViolation;
  if (unknown.length === 0 || hasEndedEarly) return undefined;
  return { name: "witness", check: () => ({ valid: "unknown", unknown }) };
}

/** A checker that only puts the warnings about what could not be tested into the verdict. It is always valid. */
function warningsChecker({ warnings }: TestedLists): Checker | undefined {
  return warnings.length === 0 ? undefined : { name: "witness", check: () => ({ valid: true, warnings }) };
}

/**
 * How operations get from the clients to the nodes: which nodes they can reach, and which functions a client may
 * answer from its own buffer. The checkers need both to tell whether a node answered while it was down.
 */
function clientPathsOf(test: PreparedTest) {
  const { system, workload } = test;
  const signatures = Object.fromEntries(signaturesOf(workload));
  for (const name of system.buffered ?? []) signatures[name] = { ...signatures[name], buffered: true };
  return { signatures, routesTo: system.routesTo ?? servingIn(test).servers };
}

/**
 * What the checkers must know of a run besides its events: which nodes had to answer, and whether the run was
 * interrupted. The last line of the stored history keeps this too, so that `minos check` can judge the run again.
 */
export function circumstancesOf({ cutShort }: RunRecord, test: PreparedTest) {
  const { answering, onlyLeaderServes } = servingIn(test);
  const cause = cutShort?.cause;
  return {
    nodes: answering,
    onlyLeaderServes,
    interrupted: cutShort?.reason ?? null,
    interruptedBy: cause === "client" || cause === "log" ? cause : undefined,
  };
}

/** A checker that only puts the counts of snapshots into the verdict. It is always valid. */
function snapshotFigures({ taken, sent }: SnapshotCounts): Checker {
  const figures = taken === null ? [] : [{ name: "snapshots taken", value: taken }];
  if (sent !== null) figures.push({ name: "snapshots sent", value: sent });
  return { name: "snapshots", check: () => ({ valid: true, figures }) };
}
