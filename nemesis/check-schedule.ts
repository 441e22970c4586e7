// The rules that every schedule must keep, whether a preset drew it or a user wrote it
// (docs/faults.md#write-your-own-list-of-faults). A fault that cannot be injected, or a schedule under which no correct system
// could serve, would waste a run or accuse the system wrongly. So Minos refuses such a plan before anything starts, and
// names all its problems at once.
import type { AdminActions, Capabilities, DirectedLink, GroupLayout, NodeName, System } from "../cluster/index.js";
import { plural } from "../common/index.js";
import { transitionKinds } from "../history/index.js";
import { definitionOf, needsOf, type Fault, type FaultKinds, type Target } from "./faults/index.js";
import { shapeNamed } from "./faults/partition-shapes.js";
import type { ShapedPartition } from "./faults/partitions.js";
import { partThatNeedsLeader } from "./faults/leaderless.js";
import { endsWithoutLoad } from "./faults/traits.js";
import { isMember, isParticipant, groupsDisturbed, namesOf } from "./faults/roles.js";
import type { Workload } from "../workloads/index.js";
import { faultsOf, type Schedule } from "./schedule.js";
import { comesBeforeFirstSuccess, lengthMsOf, plannedMsOf, type Sequence, type Step, type Trial } from "./trial.js";
import { isExactStep, type ListedFault } from "./written-list.js";

/** What a nemesis knows of a test, and what the rules for a schedule depend on. */
export interface ScheduleLimits {
  readonly system: System;
  readonly workload?: Workload | undefined;
  /** The options that the plan gives the workload. */
  readonly workloadOptions?: Readonly<Record<string, unknown>> | undefined;
  /** The length of the candidates' lease, if the workload is an election. */
  readonly leaseMs?: number | undefined;
  /** Whether the cluster runs in virtual time. */
  readonly isVirtual?: boolean | undefined;
  /** The definitions of all kinds of faults that a schedule may use: those of Minos, and those of the user. */
  readonly kinds: FaultKinds;
  readonly nodes: readonly NodeName[];
  readonly groups: readonly GroupLayout[];
  /** The length of the load. All faults must end within it. */
  readonly timeLimitMs: number;
  /**
   * How long a client waits for an answer. A fault must last at least three times as long, unless it has `glitch:
   * true`, which marks it as short on purpose.
   */
  readonly operationTimeoutMs: number;
  /** The system's election timeout. The gap between two faults with fixed times is at least four times as long. */
  readonly electionTimeoutMs: number;
  /** What the cluster can do, with the reason for each thing that it cannot. */
  readonly capabilities: Capabilities;
  /** The admin actions that the cluster offers, such as a compaction. Default: none. */
  readonly adminActions?: AdminActions["offered"];
  /** The links on which a node calls another as its client, as an application does its database. Default: none. */
  readonly callingLinks?: readonly DirectedLink[] | undefined;
  /** See `Cluster.hasReplicatedPeers`. */
  readonly hasReplicatedPeers?: boolean | undefined;
  /** Whether a platform such as Kubernetes manages the nodes. */
  readonly hasPlatform?: boolean | undefined;
  /** The versions of `--upgrade-to`. Default: none. */
  readonly upgradeTo?: readonly string[] | undefined;
}

/** Whether an operator appoints the leader. It may by design keep one that is paused, or cut off from its peers. */
export const hasAppointedLeader = ({ hasPlatform, system, capabilities }: ScheduleLimits): boolean =>
  hasPlatform === true && system.electsLeaders !== false && !capabilities["replace-leader"].able;

/** A generator of schedules leaves this much time after a fault, for confirming the fault's start and its end. */
export const confirmationMs = 1_200;
/** The load continues this long after the last drawn fault, so that the fault's end is seen under load. */
export const lastFaultBeforeEndMs = 600;

/** The least length of a fault that is not marked as a `glitch`. */
export const shortestFaultMs = (limits: Pick<ScheduleLimits, "operationTimeoutMs">): number =>
  3 * limits.operationTimeoutMs;

/** The least time from the end of one fault to the start of the next in the same group, if their times are fixed. */
export const shortestGapMs = (limits: Pick<ScheduleLimits, "electionTimeoutMs">): number =>
  4 * limits.electionTimeoutMs;

/** Returns one sentence for each problem of a schedule. */
export function checkSchedule(schedule: Schedule, limits: ScheduleLimits): readonly string[] {
  if (schedule.type === "overlapping") {
    // The clusters that run such a schedule name some node as the leader of any system.
    const withLeader = { ...limits, system: { ...limits.system, electsLeaders: true } };
    return checkListedFaults(schedule.faults, withLeader);
  }

  const problems = schedule.trials.flatMap((trial, index) =>
    [...checkStart(trial, schedule.trials[index - 1], limits), ...checkTrial(trial, limits)].map(
      (problem) => `trials[${index}]${problem}`,
    ),
  );
  return [...problems, ...checkEarlySteps(schedule.trials), ...conflictsAmong(faultsOf(schedule), limits)];
}

/** After each sequence, the run waits until the system serves, and that needs all functions. */
function checkEarlySteps(trials: readonly Trial[]): readonly string[] {
  const laterSequences = trials.flatMap(({ sequences }, index) => (index === 0 ? sequences.slice(1) : sequences));
  const backgrounds = trials.flatMap(({ background = [] }) => background);
  const misplaced = comesBeforeFirstSuccess({ background: backgrounds, sequences: laterSequences });
  return misplaced ? ["only a step of the first sequence of the first trial can have before_first"] : [];
}

/**
 * Returns one sentence for each problem of a flat list, before it becomes trials. Each names the fault as it is
 * written.
 */
export function problemsOfList(list: readonly ListedFault[], limits: ScheduleLimits): readonly string[] {
  const isPaced = list.some(({ paced }) => paced === true);
  return [...checkListedFaults(list, limits), ...(isPaced ? checkAllPaced(list) : checkGaps(list, limits))];
}

function checkListedFaults(list: readonly ListedFault[], limits: ScheduleLimits): readonly string[] {
  const problems = list.flatMap((fault, index) =>
    [...checkListedTimes(fault, limits), ...checkStep(fault, limits)].map(
      (problem) => `faults[${index}] (${fault.kind}): ${problem}`,
    ),
  );
  return [...problems, ...conflictsAmong(list, limits)];
}

/** Checks that a trial can begin when it is planned to. */
function checkStart(trial: Trial, previous: Trial | undefined, { timeLimitMs }: ScheduleLimits): readonly string[] {
  const previousEndMs = previous?.at_ms === undefined ? 0 : Math.floor(previous.at_ms + plannedMsOf(previous));
  if (trial.at_ms !== undefined && trial.at_ms < previousEndMs)
    return [
      `: begins at ${trial.at_ms} ms, before the previous trial ends at ${previousEndMs} ms; faults that shall overlap belong into one sequence`,
    ];

  const latestMs = Math.max(0, ...trial.sequences.map((sequence) => sequence.not_before_ms ?? 0));
  if (trial.required === true || latestMs <= timeLimitMs) return [];
  return [`: waits until ${latestMs} ms, which is after the time limit (${timeLimitMs} ms)`];
}

/** Checks that no fault depends on the load after this step has stopped it. */
function checkLoadStop(step: Step, { steps }: Sequence, background: readonly Step[]): readonly string[] {
  if (background.includes(step)) return ["a background fault cannot stop the load; give stops_load to a step"];

  const needy = [...background, ...steps].find((other) => !endsWithoutLoad(other));
  return needy === undefined ? [] : [`has stops_load, but Minos needs the load to see the fault ${needy.kind} end`];
}

/** Each sentence begins with the path from the trial to the step that it is about. */
function checkTrial({ at_ms: atMs, background = [], sequences }: Trial, limits: ScheduleLimits): readonly string[] {
  const checkSteps = (path: string, sequence: Sequence): readonly string[] =>
    sequence.steps.flatMap((step, index) => {
      const startMs = atMs === undefined ? 0 : atMs + (step.start_ms ?? 0);
      const problems = [...checkEnd(step, startMs, limits), ...checkStep(step, limits)];
      if (sequence.exact !== true && (step.when ?? step.until ?? sequence.election_ms) !== undefined)
        problems.push('the fields when, until and election_ms need a sequence with "exact: true"');
      if (step.stops_load === true) problems.push(...checkLoadStop(step, sequence, background));
      return problems.map((problem) => `.${path}[${index}] (${step.kind}): ${problem}`);
    });

  return [
    ...checkSteps("background", { steps: background }),
    ...sequences.flatMap((sequence, index) => checkSteps(`sequences[${index}].steps`, sequence)),
  ];
}

/**
 * Returns a sentence if a fault that begins at this time does not fit into the load. Kubernetes does not miss a machine
 * any sooner in a short run, so the load goes on for a step that waits for that.
 */
export function checkEnd(step: Step, startMs: number, { timeLimitMs }: ScheduleLimits): readonly string[] {
  const endMs = startMs + (step.until === "machine-missed" ? 0 : lengthMsOf(step));
  return endMs > timeLimitMs ? [`ends at ${endMs} ms, which is after the time limit (${timeLimitMs} ms)`] : [];
}

/** Returns one sentence for each fault that cannot be in the same run as the others, whenever it comes. */
export const conflictsAmong = (faults: readonly Fault[], limits: ScheduleLimits): readonly string[] => [
  ...checkExclusions(faults, limits),
  ...checkSurvivors(faults, limits),
  ...checkServers(faults, limits),
];

/** Returns one sentence for each reason why this cluster cannot take a step, wherever it stands in a schedule. */
export function checkStep(fault: Step, limits: ScheduleLimits): readonly string[] {
  const problems: string[] = [];
  if (fault.wait_ms !== undefined && fault.when === undefined)
    problems.push("wait_ms is the delay after an event: name that event in the field when");
  if (fault.linger_ms !== undefined && fault.until === undefined)
    problems.push("linger_ms is the time after the event that ends a step: name that event in the field until");
  if (fault.write_count !== undefined && fault.until !== "writes")
    problems.push("write_count is the number of writes that end a step: add until: writes");
  if (fault.until === "machine-missed" && definitionOf(fault, limits.kinds).takesAway !== "machine")
    problems.push("only the fault isolate-machine can last until its machine is missed");
  for (const name of fault.before_first?.filter((listed) => !limits.system.functions.includes(listed)) ?? [])
    problems.push(`before_first names ${name}, but the client has only ${limits.system.functions.join(", ")}`);

  for (const name of needsOf(fault, limits.kinds)) {
    const capability = limits.capabilities[name];
    if (!capability.able) problems.push(`the cluster cannot do "${name}": ${capability.reason}`);
  }

  const leaderReference = limits.system.electsLeaders === false ? partThatNeedsLeader(fault) : null;
  if (leaderReference !== null) {
    const replacement = "scope" in fault ? 'a shape such as "isolate-one"' : "nodes that you name";
    problems.push(`the system has no leader, so replace "${leaderReference}" with ${replacement}`);
  }

  for (const name of new Set(namesOf(fault))) {
    const awaitsTransition = fault.when !== undefined && fault.when !== "new-leader";
    if (isParticipant(name) && !awaitsTransition)
      problems.push(
        `"${name}" stands for a node that takes part in a transition, so set "when" to one of ${transitionKinds.join(", ")}`,
      );
    if (!isParticipant(name) && !isNodeOrRole(name, limits)) problems.push(`there is no node ${name}`);
  }
  if ("scope" in fault) problems.push(...checkShape(fault, limits));
  if ("target" in fault) problems.push(...checkTarget(fault.target, limits));

  const problemsOfKind = definitionOf(fault, limits.kinds).problems?.(fault, limits) ?? [];
  return [...problems, ...problemsOfKind];
}

/** The flat form has fields that mean something only in some combinations. */
function checkListedTimes(fault: ListedFault, limits: ScheduleLimits): string[] {
  const problems: string[] = [];
  // These comparisons are negated so that NaN fails them too.
  if (!(fault.at_ms >= 0)) problems.push(`starts at ${fault.at_ms} ms, but at_ms must be 0 or more`);
  if (!(fault.for_ms > 0)) problems.push(`lasts ${fault.for_ms} ms, but for_ms must be more than 0`);

  const shortestMs = shortestFaultMs(limits);
  if (fault.glitch !== true && fault.for_ms < shortestMs) {
    problems.push(
      `lasts ${fault.for_ms} ms, less than three operation timeouts (${shortestMs} ms); raise for_ms, or add "glitch: true" if it is meant to be that short`,
    );
  }

  const hasFieldOfStep = (fault.when ?? fault.until ?? fault.election_ms) !== undefined;
  if (isExactStep(fault) && (fault.paced !== true || fault.series === undefined))
    problems.push(
      'start_ms makes this fault a step of a sequence, so add "paced: true", and name the sequence in the field series',
    );
  if (!isExactStep(fault) && hasFieldOfStep)
    problems.push(
      "the fields when, until and election_ms belong to a step of a sequence: add start_ms to make this fault a step",
    );

  if (fault.background === true && fault.paced !== true)
    problems.push('is a background fault, so it must be paced: give it "paced: true"');
  if (fault.trial === undefined && fault.background === true)
    problems.push(
      "a background fault accompanies the other faults of its trial: put the number of that trial into the field trial",
    );
  if (fault.background === true && isExactStep(fault))
    problems.push("a background fault begins with its trial, so it cannot be a step of a sequence: leave start_ms out");

  return [...problems, ...checkEnd(fault, fault.at_ms, limits)];
}

/** Whether a name in a fault is that of a node, or a role such as "leader" that stands for a member of a group. */
const isNodeOrRole = (name: string, { nodes, groups }: ScheduleLimits): boolean =>
  nodes.some((node) => node === name) || groups.some((group) => isMember(name, group));

function checkTarget(target: Target, limits: ScheduleLimits): readonly string[] {
  if (target.by === "all" || target.by === "name") return [];
  if (target.by === "random")
    return target.count > limits.nodes.length
      ? [`the target asks for ${plural(target.count, "node")}, but the cluster has only ${limits.nodes.length}`]
      : [];

  const problems = checkGroup(target.group, limits);
  for (const { group, spares } of candidateGroups(target.group, limits)) {
    if (target.by === "spare" && spares === undefined)
      problems.push(`the target is a spare node, but group ${group} has no spare`);
  }
  if (target.by === "minority" && smallestGroupSize(target.group, limits) < 3)
    problems.push("the target is a minority, but a group of fewer than three nodes has no minority");
  return problems;
}

function checkGroup(group: number | "random", limits: ScheduleLimits): string[] {
  const exists = group === "random" || limits.groups.some((layout) => layout.group === group);
  return exists ? [] : [`there is no group ${group}`];
}

/** Checks that there are enough nodes for the shape of a partition. */
function checkShape(fault: ShapedPartition, limits: ScheduleLimits): readonly string[] {
  const problems = checkGroup(fault.group, limits);
  const nodeCount = fault.scope === "all" ? limits.nodes.length : smallestGroupSize(fault.group, limits);
  const { minMembers } = shapeNamed(fault.shape);

  if (nodeCount < 2) problems.push("a partition needs at least two nodes, because a single node has no link to cut");
  else if (nodeCount < minMembers)
    problems.push(`the shape "${fault.shape}" needs ${minMembers} nodes, and there are only ${nodeCount}`);
  return problems;
}

/** The groups that a fault may hit if it names this group. */
const candidateGroups = (group: number | "random", limits: ScheduleLimits): readonly GroupLayout[] =>
  limits.groups.filter((layout) => group === "random" || layout.group === group);

/**
 * The size of the smallest group that a fault may hit. If the group does not exist, the size is huge, so that only
 * `checkGroup` reports that problem.
 */
function smallestGroupSize(group: number | "random", limits: ScheduleLimits): number {
  const sizes = candidateGroups(group, limits).map(({ members }) => members.length);
  return Math.min(...sizes, Number.MAX_SAFE_INTEGER);
}

/**
 * Checks that each group has time to elect a leader and to serve between two faults. Those that overlap, or
 * that have the same name in their field `series`, count as one.
 */
function checkGaps(faults: readonly ListedFault[], limits: ScheduleLimits): readonly string[] {
  // A fault that disturbs several groups may be too early in each of them. The problems are keyed by the fault's index,
  // so that it is reported only once.
  const problemsByIndex = new Map<number, string>();
  const minGapMs = shortestGapMs(limits);

  for (const { group } of limits.groups) {
    const faultsOfGroup = faults
      .map((fault, index) => ({ fault, index, disturbed: groupsDisturbed(fault, limits.groups) }))
      .filter(({ disturbed }) => disturbed === "all" || disturbed.has(group))
      .sort((one, other) => one.fault.at_ms - other.fault.at_ms);

    // The fault that ends last among those that the loop below has passed. The next gap is measured from its end.
    let lastToEnd = { index: -1, endMs: Number.NEGATIVE_INFINITY };
    const seenSeries = new Set<string>();
    for (const { fault, index } of faultsOfGroup) {
      const continuesSeries = fault.series !== undefined && seenSeries.has(fault.series);
      if (fault.series !== undefined) seenSeries.add(fault.series);

      const gapMs = fault.at_ms - lastToEnd.endMs;
      if (gapMs >= 0 && gapMs < minGapMs && !continuesSeries) {
        problemsByIndex.set(
          index,
          `faults[${index}]: starts ${gapMs} ms after faults[${lastToEnd.index}] ends in group ${group}, less than four election timeouts (${minGapMs} ms)`,
        );
      }

      const endMs = fault.at_ms + fault.for_ms;
      if (endMs >= lastToEnd.endMs) lastToEnd = { index, endMs };
    }
  }
  return [...problemsByIndex.values()];
}

/** A list has either fixed times, by which it is sorted, or the order in which it is written. */
function checkAllPaced(list: readonly ListedFault[]): readonly string[] {
  const index = list.findIndex(({ paced }) => paced !== true);
  if (index < 0) return [];
  return [`faults[${index}]: is not paced, but other faults are; give "paced: true" to all faults or to none`];
}

/** Finds the faults whose kind cannot be in the same run as another kind of the schedule. */
function checkExclusions(faults: readonly Fault[], { kinds, isVirtual }: ScheduleLimits): readonly string[] {
  // Kinds exclude each other because they need real disks of different sorts. A simulated disk can have every fault.
  if (isVirtual === true) return [];

  // A fault may also count as another kind, as a `crash-point` with a power cut counts as a `power-cut`. It then also
  // excludes the kinds that the other kind excludes.
  const usedKinds = faults.flatMap((fault) => [fault.kind, ...(definitionOf(fault, kinds).countsAs?.(fault) ?? [])]);
  const reasonsByExcludedKind = new Map(usedKinds.flatMap((kind) => Object.entries(kinds.get(kind)?.excludes ?? {})));

  return faults.flatMap(({ kind }, index) => {
    const reason = reasonsByExcludedKind.get(kind);
    return reason === undefined ? [] : [`faults[${index}] (${kind}): ${reason}`];
  });
}

/**
 * For a system that declares `needsSurvivor`, refuses file damage together with any other fault, except faults of the
 * clients. A node with a damaged file may stay down. One more fault could then leave no majority running, and such a
 * system does not claim to recover from that.
 */
function checkSurvivors(faults: readonly Fault[], { system, kinds }: ScheduleLimits): readonly string[] {
  if (system.needsSurvivor !== true || !faults.some(({ kind }) => kind === "damage-file")) return [];

  const index = faults.findIndex(
    (fault) => fault.kind !== "damage-file" && definitionOf(fault, kinds).layer !== "clients",
  );
  return index < 0
    ? []
    : [
        `faults[${index}]: this system needs some nodes to stay up, so do not combine damage-file with other faults in one run`,
      ];
}

/**
 * Refuses a schedule that may damage the files of all *servers*, the nodes that get clients. A node with a damaged file
 * may refuse its clients, so even a correct system would then look unavailable.
 */
function checkServers(faults: readonly Fault[], { system, nodes, groups }: ScheduleLimits): readonly string[] {
  const { servers = nodes } = system;

  // Damage never hits more than a minority of a group. So it can reach all servers only if they are such a minority.
  const areServersMinority = groups.some(
    ({ members }) => 2 * servers.length < members.length && servers.every((server) => members.includes(server)),
  );
  if (!areServersMinority) return [];

  // A name that is not that of a node is a role, such as "leader". Any node may have that role when the fault begins.
  const isRole = (name: string): boolean => nodes.every((node) => node !== name);
  const mayDamage = (fault: Fault, server: NodeName): boolean => {
    if (fault.kind !== "damage-file" || !("target" in fault)) return false;
    const { target } = fault;
    return target.by !== "name" || target.nodes.some((name) => name === server || isRole(name));
  };
  if (!servers.every((server) => faults.some((fault) => mayDamage(fault, server)))) return [];

  const advice = "aim the fault at another node, or use --nemesis damage";
  return [`damage-file may target all nodes that get clients (${servers.join(", ")}): ${advice}`];
}
