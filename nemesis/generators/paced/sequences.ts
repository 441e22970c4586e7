// Draws sequences of small steps that overlap, on nodes that mostly stay alive. All lengths are in elections, and the
// executor scales them to those that it sees. No draw names a system, but we tuned their ranges and chances on the
// published bugs of bench/YARDSTICK.md.
import { needsLeader, type CutMode, type GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import type { BuiltInFault, Fault } from "../../faults/index.js";
import { offsetWithin, rateWithin } from "../../faults/clocks.js";
import { minStepMs } from "../../faults/definition.js";
import { cutModes } from "../../faults/partitions.js";
import { roleName } from "../../faults/roles.js";
import { logUniform } from "../hunt/random-faults.js";
import { canDo, pacedFor } from "./common.js";

/** A step without its times. */
type Move<F = BuiltInFault> = F extends unknown ? Omit<F, "at_ms" | "for_ms"> : never;

/** The ways for a part of a node to stand still, with their weights. `pause` serves a cluster that lacks the others. */
const partialHalts = [
  ["pause", 0.1],
  ["pause-program", 1],
  ["slow-call", 2],
] as const;
/** The ways for a node to stand still or to stop, with their weights. A restart is slow, and `deep` has many. */
const halts = [
  ["pause", 8],
  ["pause-program", 2],
  ["slow-call", 1],
  ["terminate", 1],
] as const;
/** Closed connections bring elections and catch-ups at once, without a time-out. */
const ways = [["reset", 24], ["stall", 3], ["drop", 2], ["one-way", 2], ["kill", 1], ...halts] as const;
type Way = (typeof ways)[number][0];

/** Until a run has seen an election, it expects the time-out, and half as much for the votes. */
const timeoutsPerElection = 1.5;
/** Some sequences meet a system that has finished all its writes. */
const idle = { chance: 0.6, ms: 200 } as const;

const hasLeases = ({ system, workload }: ScheduleLimits): boolean =>
  system.timing.leaseMs !== undefined || workload?.functions.includes("lease-acquire") === true;

/** Draws one sequence against one group. */
export class Sequence {
  readonly #steps: Fault[] = [];
  /** The leader at the start of the sequence comes first. */
  readonly #roles: readonly string[];

  constructor(
    private readonly limits: ScheduleLimits,
    private readonly layout: GroupLayout,
    private readonly series: string,
    private readonly random: Random,
  ) {
    this.#roles = layout.members.map((_, at) => roleName({ group: layout.group, place: at + 1 }));
  }

  /**
   * One node is away until it is replaced. What it sends, what it gets and its process each fail in a way of
   * their own, at a time of their own. So the node may lose touch before it stands still, and wake up in its own past.
   * Its messages are mostly late and not lost, because a plain cut is a case of its own.
   */
  absence(): readonly Fault[] {
    const { random } = this;
    const [node = "", ...peers] = random.chance(0.9) ? this.#roles : this.#roles.toReversed();
    // With its links intact, a node whose disk or agent stands still goes on talking, and its timers go on too.
    if (random.chance(hasLeases(this.limits) ? 0.7 : 0.1)) {
      this.#add(0, this.#between(2, 4), this.#away(random.pickWeighted<Way>(this.#able(partialHalts)), node));
      return this.#inOrder();
    }
    if (random.chance(0.2)) {
      this.#add(0, this.#between(1.3, 1.9), this.#away(random.pick(cutModes), node));
      return this.#inOrder();
    }
    const haltsAt = this.#between(0.36, 0.55);
    const backAt = haltsAt + this.#between(1.4, 1.9);
    const sent = peers.map((peer) => `${node}>${peer}`);
    const out = random.pickWeighted([
      ["held", 7],
      ["late", 2],
      ["cut", 1],
      ["intact", 1],
    ] as const);
    if (out === "held") this.#add(0, haltsAt, this.#cut(sent, "stall"));
    if (out === "late") this.#add(0, backAt, { kind: "link-latency", links: sent, latency_ms: this.#ms(haltsAt) });
    if (out === "cut") this.#add(0, backAt + this.#between(0, 0.5), this.#cut(sent, random.pick(cutModes)));
    const isLate = random.chance(0.85);
    const deafAt = this.#between(0.02, 0.1);
    const spread = this.#between(0.15, 0.3);
    const mode = random.pick([...cutModes, "stall", null] as const);
    // It wakes up just before the moment at which it stopped, and each further peer is further in its past.
    const delay = backAt - haltsAt + this.#between(0.05, 0.25);
    const lasts = delay + haltsAt + peers.length * spread - deafAt;
    for (const [place, peer] of random.shuffle(peers).entries()) {
      const links = [`${peer}>${node}`];
      const latencyMs = this.#ms(delay + place * spread);
      if (isLate) this.#add(deafAt, lasts, { kind: "link-latency", links, latency_ms: latencyMs });
      else if (mode !== null) this.#add(deafAt, backAt + place * spread, this.#cut(links, mode));
    }
    if (this.#steps.length === 0 || random.chance(0.9))
      this.#add(haltsAt, backAt - haltsAt, this.#away(random.pickWeighted<Way>(this.#able(halts)), node));
    return this.#inOrder();
  }

  /** Nodes leave and return while the last recovery still runs. Admin actions come in between. */
  churn(): readonly Fault[] {
    const { random, limits } = this;
    const able = this.#able(ways);
    // Few ways at a time go deeper than a constant mix (Groce et al., "Swarm Testing", 2012).
    const chosen = Array.from({ length: random.integer(1, 2) }, () => random.pickWeighted<Way>(able));
    const minority = Math.max(1, Math.floor((this.#roles.length - 1) / 2));
    const isFragile = limits.system.needsSurvivor === true;
    if (!isFragile && limits.system.electsLeaders !== false && random.chance(0.75)) return this.#relay(chosen);
    // A node that is back has yet to catch up, so such a system must have a majority that never leaves.
    const victims = isFragile ? random.shuffle(this.#roles).slice(0, minority) : this.#roles.slice(1);
    const maxAway = minority + (!isFragile && random.chance(0.2) ? 1 : 0);
    const pace = random.pick([0.2, 0.2, 0.35, 0.7]);
    const leaderShare = isFragile ? 0 : random.pick([0.4, 0.6]);
    let away: (readonly [node: string | null, until: number])[] = [];
    let hasDeposed = false;
    for (let at = 0, end = 1.5 + 3 * pace; at < end; at += pace * logUniform(random, 0.1, 0.6)) {
      const backAt = Math.min(...away.map(([, until]) => until));
      const wasFull = away.filter(([, until]) => until > at).length >= maxAway;
      if (wasFull) at = Math.min(...away.flatMap(([, until]) => (until > at ? until : [])));
      away = away.filter(([, until]) => until > at);
      const isLeader =
        (at === 0 || backAt <= at) && !away.some(([node]) => node === null) && random.chance(leaderShare);
      const free = victims.filter((role) => !away.some(([node]) => node === role));
      const node = isLeader ? null : random.pick(free);
      const way = random.pick(chosen);
      // In some systems, closed connections end a leadership at once.
      const ofLeader =
        way === "reset" && at > 0 && random.chance(0.7) ? this.#between(0.2, 0.4) : this.#between(1.1, 2);
      // If two can be away, one of them mostly misses what happens to the other, and an election too.
      const isLong = maxAway > 1 && !away.some(([, until]) => until > at + 0.4);
      const lasts = isLeader ? ofLeader : isLong ? this.#between(0.6, 1.4) : pace * logUniform(random, 0.4, 2);
      // No step waits for what no earlier one brings about.
      const event = hasDeposed ? "new-leader" : backAt <= at ? "catch-up" : null;
      const when = event !== null && random.chance(0.3) ? ({ when: event } as const) : {};
      hasDeposed = isLeader && limits.system.electsLeaders !== false;
      this.#add(at, lasts, { ...this.#away(way, node), ...when });
      away.push([node, at + lasts]);
      if (random.chance(0.3)) this.#addAdminAction(at + this.#between(0, 0.2));
    }
    return this.#inOrder();
  }

  /** Each leader is away only until it is replaced. While it catches up, another node leaves, and then its successor. */
  #relay(chosen: readonly Way[]): readonly Fault[] {
    const { random } = this;
    const canMissElection = this.#roles.length >= 5;
    const canReset = this.#able([["reset", 1]]).length > 0;
    for (let at = 0, left = random.integer(6, 10); left > 0; left -= 1, at += logUniform(random, 0.02, 0.2)) {
      // Any other way takes a time-out for each election.
      const way = random.chance(0.7) && canReset ? "reset" : random.pick(chosen);
      this.#add(at, 2, { ...this.#away(way, null), until: "new-leader" });
      const lasts = canMissElection ? logUniform(random, 0.15, 0.8) : this.#between(0.1, 0.2);
      const next = this.#away(random.pick(chosen), random.pick(this.#roles));
      this.#add(at, lasts, { ...next, when: "catch-up" });
    }
    return this.#inOrder();
  }

  /** A member leaves and joins again, while another one is away. */
  change(): readonly Fault[] {
    const { random } = this;
    const [leaving = "", other = ""] = random.shuffle(this.#roles);
    const kind = random.pick(["member-remove", "member-replace"] as const);
    const way = random.pickWeighted<Way>(this.#able(ways));
    const at = this.#between(0, 0.6);
    this.#add(at, this.#between(0.3, 1), { kind, target: { by: "name", nodes: [leaving] } });
    if (this.limits.system.needsSurvivor !== true)
      this.#add(at * this.#between(0, 2), this.#between(0.5, 2), this.#away(way, other));
    return this.#inOrder();
  }

  /**
   * A clock is wrong, perhaps while the leader is cut off. Its lease seems too long if its own clock goes back or is
   * slow, or if those of the others go forward or are fast. An offset shortly after the cut meets a lease that has begun.
   */
  wrongClock(kind: string, isWithAbsence: boolean): readonly Fault[] {
    const { random, limits } = this;
    const [leader = "", ...others] = this.#roles;
    const isAway = isWithAbsence && others.length >= 2;
    const sign = isAway && limits.system.needsSurvivor === true ? -1 : random.pick([-1, 1]);
    const nodes = !isAway ? [random.pick(this.#roles)] : sign < 0 ? [leader] : others;
    const target = { by: "name", nodes } as const;
    const { clockTolerance, timing } = limits.system;
    const lease = (timing.leaseMs ?? 0) / this.#ms(1);
    const second = 1_000 / this.#ms(1);
    // A slow clock stretches the lease. Hours would only end sessions and expire data.
    const lasts = Math.max(this.#between(2.2, 3), 2.5 * lease, second);
    const offset_ms = sign * offsetWithin(this.#ms(lasts) * logUniform(random, 1, 30) + 100, clockTolerance);
    const moves: Readonly<Record<string, Move>> = {
      "clock-jump": { kind: "clock-jump", target, offset_ms },
      "clock-strobe": { kind: "clock-strobe", target, offset_ms, period_ms: random.integer(150, 250) },
      "clock-drift": { kind: "clock-drift", target, ms_per_s: sign * random.integer(500, 900) },
    };
    const isAfterCut = isAway && kind === "clock-jump" && random.chance(0.7);
    const [movedAt, cutAt] = isAfterCut ? [this.#between(0.03, 0.15), 0] : [0, this.#between(0.2, 0.5)];
    this.#add(
      movedAt,
      cutAt + lasts,
      moves[kind] ?? { kind: "clock-rate", target, rate: rateWithin(sign, clockTolerance) },
    );
    if (isAway) this.#add(cutAt, lasts, this.#away(random.pick(cutModes), leader));
    return this.#inOrder();
  }

  #addAdminAction(at: number): void {
    const { adminActions = [], system } = this.limits;
    // A system that needs survivors may take a node down for such an action.
    if (adminActions.length === 0 || system.needsSurvivor === true) return;
    const { name, on } = this.random.pick(adminActions);
    const target = { by: needsLeader[on] ? "leader" : "follower", group: this.layout.group } as const;
    this.#add(at, 0.5, { kind: "operation", name, target });
  }

  /** The step that takes a role away. Null stands for whoever leads then. */
  #away(way: Way, role: string | null): Move {
    const { group } = this.layout;
    const { random } = this;
    const target = role === null ? ({ by: "leader", group } as const) : ({ by: "name", nodes: [role] } as const);
    if (way === "pause-program") return { kind: way, target, program: random.integer(0, 5) };
    if (way === "slow-call") return { kind: way, target, point: random.chance(0.8) ? "sync *" : "write *" };
    if (way === "pause" || way === "kill" || way === "terminate") return { kind: way, target };
    const mode = way === "one-way" ? random.pick(cutModes) : way;
    if (role === null) return { kind: "partition", shape: "isolate-leader", mode, group, scope: "group" };
    const peers = this.#roles.filter((peer) => peer !== role);
    const both = [peers.map((peer) => `${role}>${peer}`), peers.map((peer) => `${peer}>${role}`)];
    return this.#cut(way === "one-way" ? random.pick(both) : both.flat(), mode);
  }

  #able<W extends readonly [Way, number]>(all: readonly W[]): readonly W[] {
    return all.filter(([way]) => canDo({ ...this.#away(way, null), ...pacedFor(1) }, this.limits));
  }

  readonly #cut = (links: string[], mode: CutMode): Move => ({ kind: "partition", shape: "custom", mode, links });
  readonly #between = (low: number, high: number): number => low + (high - low) * this.random.unit();
  readonly #ms = (elections: number): number =>
    Math.min(this.limits.timeLimitMs, Math.ceil(elections * timeoutsPerElection * this.limits.electionTimeoutMs));

  #add(at: number, lasts: number, move: Move): void {
    const times = { ...pacedFor(Math.max(minStepMs, this.#ms(lasts))), start_ms: this.#ms(at) };
    const step = {
      ...move,
      ...times,
      series: this.series,
      election_ms: timeoutsPerElection * this.limits.electionTimeoutMs,
    };
    if (canDo(step, this.limits)) this.#steps.push(step);
  }

  #inOrder(): readonly Fault[] {
    const steps = this.#steps.toSorted((one, other) => (one.start_ms ?? 0) - (other.start_ms ?? 0));
    return this.random.chance(idle.chance)
      ? steps.map((step, at) => (at === 0 ? { ...step, idle_ms: idle.ms } : step))
      : steps;
  }
}
