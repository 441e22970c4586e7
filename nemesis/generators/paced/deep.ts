// The preset `deep` (docs/deep.md). A kill at a random time seldom lands between two writes that belong together, so
// this preset aims its faults: at crash points, at the system's admin actions (such as a compaction), and at its
// recovery. A *crash point* is a place where a node changes a file or writes a log line. Minos holds the call there,
// and then kills the node.
//
// The faults are *paced*: each begins as soon as the system serves again (`common.ts`). They come in rounds, and a
// round has each sort of fault, against one group of replicas. The preset has no code for any particular system. It
// reads only what the `System` object declares, and leaves out the faults that the system does not claim to survive.
import { needsLeader, type CapabilityName, type GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import { hasWatchers } from "../../../workloads/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { connectionFaults } from "../../faults/client-control.js";
import { needsOf, type BuiltInFault, type Fault, type Target } from "../../faults/index.js";
import { maxUpMs } from "../../faults/kill-again.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { tiersOf } from "../../faults/view.js";
import type { Nemesis } from "../nemesis.js";
import { faultCountToFillRun, pacedFor, waivedForPacedFaults } from "./common.js";
import { connectionFault } from "./connections.js";
import { drawAcrossTiers } from "./tiers.js";

type CrashPointFault = Extract<BuiltInFault, { readonly kind: "crash-point" }>;

/** The least time that any system needs on average for a fault and its recovery. It sets how many faults are drawn. */
const minMsPerFault = 400;
/**
 * How many kills after a compaction the first round has, if the workload has watchers. The number is high, because a
 * bug there may show only if the compaction happens to end at one particular write. Later rounds have fewer and fewer.
 */
const compactionsInFirstRound = 24;
const killsPerRound = 4;
const powerCutsPerRound = 3;
const adminActionsPerRound = 2;
/** A round alternates between one slow fault, which ends in an election, and this many quick ones. */
const quickFaultsPerSlowFault = 3;
/** The timing of a fault that ends as soon as it has taken effect. A killed node starts again at once. */
const instant = { ...pacedFor(1), droppable: true } as const;

export const deep = {
  name: "deep",
  description:
    "Injects faults at crash points, during the system's own admin actions and during recovery, with small thresholds, late answers and broken connections of clients. Each fault begins as soon as the system has served again. See [deep](deep.md).",
  timeLimitMs: 180_000,
  drawsThresholds: true,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: waivedForPacedFaults,
} as const satisfies Nemesis;

/**
 * Draws more faults than the time limit has room for. The groups take turns at rounds. Throws an Error if the cluster
 * has no crash points, if a group cannot lose any member, or if a plan cannot hold the faults.
 */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const { groups, system } = limits;
  const capability = limits.capabilities["crash-points"];
  if (!capability.able) throw new Error(`--nemesis deep needs crash points: ${capability.reason}`);
  const count = faultCountToFillRun("deep", limits, minMsPerFault);

  const hasNoTarget = (group: GroupLayout): boolean =>
    tiersOf(group, system.services).every((tier) => cannotLoseMember(limits, tier));
  if (groups.some(hasNoTarget))
    throw new Error("--nemesis deep kills nodes, and this system needs survivors: give each group three or more");

  const faults: Fault[] = [];
  for (let turn = 0; faults.length < count; turn += 1) {
    const group = groups[turn % groups.length];
    if (group === undefined) break;
    const roundIndex = Math.floor(turn / groups.length);

    const round = drawAcrossTiers(limits, group, random.fork(`round ${turn}`), (tierLimits, tier, tierRandom) => {
      const drawn = new DeepRound(tierLimits, tier, roundIndex, tierRandom).drawAll();
      return fitToSystem(drawn, tierLimits, tier, random).map((fault) => [fault]);
    });
    faults.push(...round.flat());
  }
  return faults.slice(0, count);
}

/**
 * Whether no member of the group may be killed. A system that declares `needsSurvivor` must keep a majority alive, and
 * in a group of one or two that is every member.
 */
const cannotLoseMember = ({ system }: ScheduleLimits, { members }: GroupLayout): boolean =>
  system.needsSurvivor === true && members.length < 3;

/**
 * Keeps the faults that the cluster can inject and the system must survive. In a system without a leader, a random
 * member stands in for it as a target.
 */
export function fitToSystem(
  faults: readonly Fault[],
  limits: ScheduleLimits,
  group: GroupLayout,
  random: Random,
): readonly Fault[] {
  const { system } = limits;
  if (cannotLoseMember(limits, group)) return [];

  const mayUse = (capability: CapabilityName): boolean =>
    limits.capabilities[capability].able && (capability !== "power-cut" || system.claimsDurability === true);
  const killsWholeGroup = (fault: Fault): boolean => fault.kind === "kill-again" || "behind_ms" in fault;
  const fitting = faults
    .filter((fault) => needsOf(fault, limits.kinds).every(mayUse))
    .filter((fault) => fault.for_ms <= limits.timeLimitMs)
    .filter((fault) => system.needsSurvivor !== true || !killsWholeGroup(fault));

  if (system.electsLeaders !== false) return fitting;
  return fitting.flatMap((fault) => withoutLeader([fault], group, random));
}

/**
 * Draws one round against one group. `deep` takes the whole round from `drawAll`. The other public methods draw parts
 * of it, which the preset `explore` uses one by one.
 *
 * The field `how` of a fault at a crash point says what happens to the call before the kill: it hangs, is held, is
 * released just before, or fails with an error. `any` takes the least tried of these (docs/deep.md#crash-points).
 */
export class DeepRound {
  readonly #leader: Target;
  readonly #follower: Target;
  /** Whether the group serves on without one of its members. */
  readonly #hasMinority: boolean;

  /** `roundIndex` counts the rounds of this group from 0. Some faults vary from round to round by this number. */
  constructor(
    private readonly limits: ScheduleLimits,
    private readonly layout: GroupLayout,
    private readonly roundIndex: number,
    private readonly random: Random,
  ) {
    const { group, members } = layout;
    this.#leader = members.length === 1 ? { by: "name", nodes: members } : { by: "leader", group };
    this.#follower = members.length === 1 ? this.#leader : { by: "follower", group };
    this.#hasMinority = members.length >= 3;
  }

  /**
   * Draws the whole round. A slow system may not get through it, so the few slow faults, which end in an election, are
   * put early in it, where they are sure to come.
   */
  drawAll(): readonly Fault[] {
    const quickFaults = this.random.shuffle([
      ...this.#crashesAtPoints(),
      ...this.drawDuringAdminActions(),
      this.#brokenConnections(),
    ]);

    const recoveryFaults = [this.#repeatedKillOfGroup(), ...this.#crashDuringCatchUp()];
    const leaderOutages = this.#leaderOutages();
    // Where safety rests on a lease, an outage of the leader is the first thing to try.
    const hasLease = this.limits.system.timing.leaseMs !== undefined;
    const slowFaults = hasLease ? [...leaderOutages, ...recoveryFaults] : [...recoveryFaults, ...leaderOutages];
    slowFaults.push(...this.#failedSyncOrLateAnswers());

    const round = [...this.drawAgainstWatchers()];
    for (const fault of slowFaults) round.push(fault, ...quickFaults.splice(0, quickFaultsPerSlowFault));
    return [...round, ...quickFaults];
  }

  /** Crashes at the points of normal service, and one fault of the clients' connections. */
  drawWhileServing(): readonly Fault[] {
    return [...this.#crashesAtPoints(), this.#brokenConnections()];
  }

  /** Crashes of nodes that are starting or catching up. */
  drawDuringRecovery(): readonly Fault[] {
    const hangAtFileCall = this.#crashAtPoint("hang", { starting: true });
    const hangAtLogLine = this.#crashAtPoint("hang", { starting: true, point: "log *" });
    const leastTriedFailure = this.#crashAtPoint("any", { starting: true });
    return [
      hangAtFileCall,
      hangAtLogLine,
      ...this.#crashDuringCatchUp(),
      this.#repeatedKillOfGroup(),
      leastTriedFailure,
      ...this.#failedSyncOrLateAnswers(),
    ];
  }

  /**
   * Faults for a workload whose clients watch a stream of changes. A snapshot or a compaction removes old changes that
   * a watcher may still need. The catch-up from a snapshot comes first, because a compaction may end the watches.
   */
  drawAgainstWatchers(): readonly Fault[] {
    const { workload, adminActions = [] } = this.limits;
    if (workload === undefined || !hasWatchers(workload)) return [];

    const target = this.#follower;
    const faults: Fault[] = [];
    if (this.#hasMinority) faults.push({ kind: "left-behind", ...instant, target, writes: 300 });
    if (!adminActions.some(({ name }) => name === "compact")) return faults;

    const killAfterCompaction: Fault = { kind: "kill-after", ...instant, target, operation: "compact" };
    const compactionCount = Math.ceil(compactionsInFirstRound / (1 + this.roundIndex));
    return [...faults, ...Array.from({ length: compactionCount }, () => killAfterCompaction)];
  }

  /**
   * Runs two admin actions, each once undisturbed and then with crashes in its middle. Each round takes the next two
   * in the order in which the system lists them, so a bug that shows early has few possible causes. When all have had
   * their turn, the rounds take random ones, and add a crash with the least tried failure.
   */
  drawDuringAdminActions(): readonly Fault[] {
    const { adminActions = [] } = this.limits;
    const firstIndex = adminActionsPerRound * this.roundIndex;
    const untried = adminActions.slice(firstIndex, firstIndex + adminActionsPerRound);
    const isRepetition = untried.length === 0;
    const actions = isRepetition ? this.random.shuffle(adminActions).slice(0, adminActionsPerRound) : untried;

    const faults: Fault[] = [];
    for (const { name, on } of actions) {
      const target = needsLeader[on] ? this.#leader : this.#follower;
      const failures: CrashPointFault["how"][] = needsLeader[on] ? ["hang"] : ["hang", "release", "release"];
      if (isRepetition) failures.push("any");

      faults.push({ kind: "operation", ...this.#timingForLeaderChange(), target, name });
      for (const failure of failures) faults.push(this.#crashAtPoint(failure, { target, operation: name }));
    }
    return faults;
  }

  /**
   * The timing of a fault that may replace the leader. A system with a lease may serve again after the last fault, but
   * not yet have named the node that would succeed its leader. Until it has, it cannot replace the leader. So such a
   * system first gets a quiet time that is longer than its lease.
   */
  #timingForLeaderChange() {
    const { leaseMs } = this.limits.system.timing;
    return leaseMs === undefined ? instant : { ...instant, quiet_before_ms: 1.5 * leaseMs };
  }

  /** Mostly a follower, because a crash of the leader is followed by an election, which takes longer than the fault. */
  #drawTarget(): Target {
    return this.random.chance(0.2) ? this.#leader : this.#follower;
  }

  #crashAtPoint(failure: CrashPointFault["how"], overrides: Partial<CrashPointFault> = {}): CrashPointFault {
    const mayRelease = failure === "release" || failure === "any";
    const release = mayRelease ? { release_ms: this.random.integer(10, 60) } : {};
    return { kind: "crash-point", ...instant, target: this.#drawTarget(), how: failure, ...release, ...overrides };
  }

  /** Several kills and power cuts at the least tried points, and one crash of a node that is starting. */
  #crashesAtPoints(): readonly Fault[] {
    // Writing one record may take several calls. To crash between them, some faults let the first calls pass.
    const drawSkip = (): number => this.random.pick([0, 0, 1, 1, 2]);
    const kills = Array.from({ length: killsPerRound }, () => this.#crashAtPoint("any", { skip: drawSkip() }));
    const powerCuts = Array.from({ length: powerCutsPerRound }, () =>
      this.#crashAtPoint("any", { skip: drawSkip(), power_cut: true }),
    );

    const failureAtStart = this.roundIndex % 4 === 2 ? "any" : "hang";
    const pointAtStart = this.roundIndex % 2 === 1 ? { point: "log *" } : {};
    return [...kills, ...powerCuts, this.#crashAtPoint(failureAtStart, { starting: true, ...pointAtStart })];
  }

  /** A brief fault of the clients' connections. The rounds take turns with its four kinds. */
  #brokenConnections(): Fault {
    const kind = itemAt(connectionFaults, this.roundIndex % connectionFaults.length);
    return { ...connectionFault(kind, this.layout.members, 300), droppable: true };
  }

  /** Kills all members three times in a row, each time before they can have elected a leader. */
  #repeatedKillOfGroup(): Fault {
    const percentOfTimeout = this.random.integer(50, 75);
    const upMs = Math.min(maxUpMs, Math.ceil((this.limits.electionTimeoutMs * percentOfTimeout) / 100));
    const target = { by: "name", nodes: this.layout.members } as const;
    return { kind: "kill-again", ...instant, target, times: 2, up_ms: upMs };
  }

  /** Lets a follower miss some writes, and crashes it while it fetches them. */
  #crashDuringCatchUp(): readonly Fault[] {
    if (!this.#hasMinority) return [];

    // After a short outage, a node catches up from the log. After a long one, it may need a snapshot.
    const isLongOutage = this.roundIndex % 3 === 2;
    const behindMs = isLongOutage ? this.random.integer(2_000, 4_000) : this.random.integer(200, 600);
    return [this.#crashAtPoint("hold", { target: this.#follower, starting: true, behind_ms: behindMs })];
  }

  /** Pauses or isolates the leader for long enough that another one is elected. A leader with a lease gets both. */
  #leaderOutages(): readonly Fault[] {
    if (!this.#hasMinority) return [];

    const { leaseMs } = this.limits.system.timing;
    const forMs = 2 * Math.max(leaseMs ?? 0, this.limits.electionTimeoutMs);
    const timing = { ...this.#timingForLeaderChange(), for_ms: forMs };
    const mode = this.random.pick(["stall", "drop"] as const);
    const outages: readonly Fault[] = [
      { kind: "pause", ...timing, target: this.#leader },
      { kind: "partition", ...timing, shape: "isolate-leader", mode, group: this.layout.group, scope: "group" },
    ];
    return leaseMs === undefined ? [this.random.pick(outages)] : this.random.shuffle(outages);
  }

  /**
   * One of two faults that are too slow to have both in every round. In even rounds, a follower's fsync fails before a
   * power cut. In odd rounds, the leader gets its followers' answers only after it has been replaced.
   */
  #failedSyncOrLateAnswers(): readonly Fault[] {
    if (!this.#hasMinority) return [];

    if (this.roundIndex % 2 === 0)
      return [this.#crashAtPoint("EIO", { target: this.#follower, point: "sync *", power_cut: true, behind_ms: 300 })];
    if (this.limits.system.electsLeaders === false) return [];
    return [{ kind: "late-answers", ...this.#timingForLeaderChange(), for_ms: 100, target: this.#leader }];
  }
}
