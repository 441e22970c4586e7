// The preset `deep`: rounds of paced faults. It knows a system only by its description (docs/deep.md).
import { needsLeader, type CapabilityName, type GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import { itemAt } from "../../../history/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { needsOf, type BuiltInFault, type Fault, type Target } from "../../faults/index.js";
import { maxUpMs } from "../../faults/kill-again.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { connectionFaults } from "../../faults/client-control.js";
import { ofConnections } from "./connections.js";
import { countToOutlast, requirementsBeyondPace, pacedFor } from "./common.js";
import { hasWatchers } from "../../../workloads/index.js";
import { tiersOf } from "../../faults/view.js";
import { byTiers } from "./tiers.js";
import type { Nemesis } from "../nemesis.js";

type CrashPoint = Extract<BuiltInFault, { readonly kind: "crash-point" }>;

/** No system gets through a round faster than this for each fault, so the list outlasts the time limit. */
const minMeanMs = 400;
/** Only few compactions end at the edge of a batch, so the first round has many. */
const firstCompactions = 24;
const killsPerRound = 4;
const cutsPerRound = 3;
const atOnce = { ...pacedFor(1), droppable: true } as const;

export const deep = {
  name: "deep",
  description:
    "Injects faults at crash points, during the system's own admin actions and during recovery, with small thresholds, late answers and broken connections of clients. Each fault begins as soon as the system has served again. See [deep](deep.md).",
  timeLimitMs: 180_000,
  drawsThresholds: true,
  draw: (seed, limits) => ({ timing: "paced", faults: drawRounds(limits, createRandom(seed, "nemesis")) }),
  requirementsBeyond: requirementsBeyondPace,
} as const satisfies Nemesis;

/** Draws more faults than the time limit has room for. Throws without interceptors, or if a plan cannot hold them. */
function drawRounds(limits: ScheduleLimits, random: Random): readonly Fault[] {
  const interceptors = limits.capabilities["crash-points"];
  if (!interceptors.able) throw new Error(`--nemesis deep needs crash points: ${interceptors.reason}`);
  const count = countToOutlast("deep", limits, minMeanMs);
  if (limits.groups.some((group) => tiersOf(group, limits.system.services).every((tier) => isFragile(limits, tier))))
    throw new Error("--nemesis deep kills nodes, and this system needs survivors: give each group three or more");
  const faults: Fault[] = [];
  for (let number = 0; faults.length < count; number += 1) {
    const turn = number % limits.groups.length;
    const lap = Math.floor(number / limits.groups.length);
    const group = limits.groups[turn];
    if (group === undefined) break;
    const round = byTiers(limits, group, random.fork(`round ${number}`), (own, tier, ofRound) =>
      fitToSystem(new Round(own, tier, lap, ofRound).draw(), own, tier, random).map((fault) => [fault]),
    );
    faults.push(...round.flat());
  }
  return faults.slice(0, count);
}

/** Whether the loss of one member may be too much for a system that needs survivors. */
const isFragile = ({ system }: ScheduleLimits, { members }: GroupLayout): boolean =>
  system.needsSurvivor === true && members.length < 3;

/** The faults that the cluster can inject and the system must survive, with targets that the system has. */
export function fitToSystem(
  faults: readonly Fault[],
  limits: ScheduleLimits,
  group: GroupLayout,
  random: Random,
): readonly Fault[] {
  if (isFragile(limits, group)) return [];
  const isAble = (name: CapabilityName): boolean =>
    limits.capabilities[name].able && (name !== "power-cut" || limits.system.claimsDurability === true);
  const isAllowed = (one: Fault): boolean =>
    one.for_ms <= limits.timeLimitMs &&
    !(limits.system.needsSurvivor === true && (one.kind === "kill-again" || "behind_ms" in one));
  const able = faults.filter((one) => needsOf(one, limits.kinds).every(isAble) && isAllowed(one));
  return limits.system.electsLeaders === false ? able.flatMap((one) => withoutLeader([one], group, random)) : able;
}

/** Each kind of injection once, against one group. */
export class Round {
  readonly #leader: Target;
  readonly #follower: Target;
  /** The group serves on without one member. */
  readonly #hasMinority: boolean;

  constructor(
    private readonly limits: ScheduleLimits,
    private readonly layout: GroupLayout,
    private readonly number: number,
    private readonly random: Random,
  ) {
    const { group, members } = layout;
    this.#leader = members.length === 1 ? { by: "name", nodes: members } : { by: "leader", group };
    this.#follower = members.length === 1 ? this.#leader : { by: "follower", group };
    this.#hasMinority = members.length >= 3;
  }

  /** A slow system may not get through one round, so the faults that end in an election come early in it. */
  draw(): readonly Fault[] {
    const quick = [...this.random.shuffle([...this.#atPoints(), ...this.inAdminActions(), this.#ofConnections()])];
    const recovery = [this.#killAll(), ...this.#inCatchUp()];
    const absence = this.#pastLease();
    // Where safety rests on a lease, that is the first thing to try.
    const slow = [
      ...(this.limits.system.timing.leaseMs === undefined ? [...recovery, ...absence] : [...absence, ...recovery]),
      ...this.#inTurn(),
    ];
    return [...this.atWatchers(), ...slow.flatMap((fault) => [fault, ...quick.splice(0, 3)]), ...quick];
  }

  /** This and the next three are the parts of a round that `explore` draws apart. */
  whileServing(): readonly Fault[] {
    return [...this.#atPoints(), this.#ofConnections()];
  }

  inRecovery(): readonly Fault[] {
    const atStarts = [{}, { point: "log *" }].map((at) => this.#atPoint("hang", { starting: true, ...at }));
    const anyWay = this.#atPoint("any", { starting: true });
    return [...atStarts, ...this.#inCatchUp(), this.#killAll(), anyWay, ...this.#inTurn()];
  }

  /** Snapshots and compactions change the past that watchers read. The snapshot comes first, because a compaction may end them. */
  atWatchers(): readonly Fault[] {
    const { workload, adminActions = [] } = this.limits;
    if (workload === undefined || !hasWatchers(workload)) return [];
    const target = this.#follower;
    const snapshot: readonly Fault[] = this.#hasMinority
      ? [{ kind: "left-behind", ...atOnce, target, writes: 300 }]
      : [];
    if (!adminActions.some(({ name }) => name === "compact")) return snapshot;
    const kill: Fault = { kind: "kill-after", ...atOnce, target, operation: "compact" };
    return [...snapshot, ...Array.from({ length: Math.ceil(firstCompactions / (1 + this.number)) }, () => kill)];
  }

  /** A system with a lease may serve before it has named a successor. Its leader cannot be replaced until then. */
  #withSuccessor() {
    const { leaseMs } = this.limits.system.timing;
    return leaseMs === undefined ? atOnce : { ...atOnce, quiet_before_ms: 1.5 * leaseMs };
  }

  /** An election takes longer than an injection, so most injections avoid the leader. */
  #member(): Target {
    return this.random.chance(0.2) ? this.#leader : this.#follower;
  }

  #atPoint(how: CrashPoint["how"], more: Partial<CrashPoint> = {}): CrashPoint {
    const release = how === "release" || how === "any" ? { release_ms: this.random.integer(10, 60) } : {};
    return { kind: "crash-point", ...atOnce, target: this.#member(), how, ...release, ...more };
  }

  #atPoints(): readonly Fault[] {
    // A record may take several calls, so some faults let the first ones pass.
    const any = (more: Partial<CrashPoint>) =>
      this.#atPoint("any", { skip: this.random.pick([0, 0, 1, 1, 2]), ...more });
    const atStart = this.number % 4 === 2 ? "any" : "hang";
    return [
      ...Array.from({ length: killsPerRound }, () => any({})),
      ...Array.from({ length: cutsPerRound }, () => any({ power_cut: true })),
      this.#atPoint(atStart, { starting: true, ...(this.number % 2 === 1 ? { point: "log *" } : {}) }),
    ];
  }

  /** Each round adds two admin actions, in the order of the description. So an early find has few possible causes. */
  inAdminActions(): readonly Fault[] {
    const { adminActions = [] } = this.limits;
    const fresh = adminActions.slice(2 * this.number, 2 * this.number + 2);
    return (fresh.length > 0 ? fresh : this.random.shuffle(adminActions).slice(0, 2)).flatMap(({ name, on }) => {
      const target = needsLeader[on] ? this.#leader : this.#follower;
      const ways = needsLeader[on] ? (["hang"] as const) : (["hang", "release", "release"] as const);
      return [
        { kind: "operation", ...this.#withSuccessor(), target, name },
        ...ways.map((how) => this.#atPoint(how, { target, operation: name })),
        ...(fresh.length > 0 ? [] : [this.#atPoint("any", { target, operation: name })]),
      ];
    });
  }

  /** The rounds take turns with the four kinds. */
  #ofConnections(): Fault {
    const kind = itemAt(connectionFaults, this.number % connectionFaults.length);
    return { ...ofConnections(kind, this.layout.members, 300), droppable: true };
  }

  #killAll(): Fault {
    const upMs = Math.min(maxUpMs, Math.ceil((this.limits.electionTimeoutMs * this.random.integer(50, 75)) / 100));
    return { kind: "kill-again", ...atOnce, target: { by: "name", nodes: this.layout.members }, times: 2, up_ms: upMs };
  }

  #inCatchUp(): readonly Fault[] {
    if (!this.#hasMinority) return [];
    // After a short absence, a node catches up from the log. After a long one, it may need a snapshot.
    const behindMs = this.number % 3 === 2 ? this.random.integer(2_000, 4_000) : this.random.integer(200, 600);
    return [this.#atPoint("hold", { target: this.#follower, starting: true, behind_ms: behindMs })];
  }

  /** The leader is away until another one has written. If it holds a lease, it gets both kinds of absence. */
  #pastLease(): readonly Fault[] {
    if (!this.#hasMinority) return [];
    const { leaseMs } = this.limits.system.timing;
    const { electionTimeoutMs } = this.limits;
    const long = { ...this.#withSuccessor(), for_ms: 2 * Math.max(leaseMs ?? 0, electionTimeoutMs) };
    const mode = this.random.pick(["stall", "drop"] as const);
    const both: readonly Fault[] = [
      { kind: "pause", ...long, target: this.#leader },
      { kind: "partition", ...long, shape: "isolate-leader", mode, group: this.layout.group, scope: "group" },
    ];
    return leaseMs === undefined ? [this.random.pick(both)] : this.random.shuffle(both);
  }

  /** Two slow faults share one slot. */
  #inTurn(): readonly Fault[] {
    if (this.number % 2 === 1)
      return this.#hasMinority && this.limits.system.electsLeaders !== false
        ? [{ kind: "late-answers", ...this.#withSuccessor(), for_ms: 100, target: this.#leader }]
        : [];
    if (!this.#hasMinority) return [];
    return [this.#atPoint("EIO", { target: this.#follower, point: "sync *", power_cut: true, behind_ms: 300 })];
  }
}
