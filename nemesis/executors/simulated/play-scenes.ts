// Plays scenes: waits for a healthy group, injects faults step by step, and checks availability.
import { linkName, type GroupLayout, type NodeName } from "../../../cluster/index.js";
import { keysOf } from "../../../checker/index.js";
import type { Random } from "../../../common/index.js";
import type { HistoryEvent, JsonValue } from "../../../history/index.js";
import {
  isConnectivity,
  type ConnectivityScene,
  type HandOverScene,
  type HandOverStep,
  type Scene,
} from "../../scenes.js";
import { cutLinks, unobstructedView, injectionAt } from "./injections.js";
import type { SimulatedNode, World, WorldSettings } from "../../../cluster/simulation/index.js";
import { builtInKinds, definitionOf } from "../../faults/index.js";
import { linksBetween } from "../../faults/view.js";
import type { BeginInjection } from "../fault-host.js";

type End = () => Promise<void>;

export interface ScenePlayerOptions {
  readonly world: World;
  readonly begin: BeginInjection;
  readonly random: Random;
  readonly originNs: number;
  /** The end of the load. No fault starts after it. */
  readonly endMs: number;
  readonly groups: () => readonly GroupLayout[];
  readonly serving: ServingWatch;
}

/** The polling interval. */
const pollEveryMs = 10;
/** A group with a majority must serve a request within this many election timeouts. */
const servingBoundTimeouts = 2;

/** The time within which a group must serve, with allowance for slow disks and links. */
function servingBoundMs(electionTimeoutMs: number, settings: WorldSettings): number {
  const { slowFsyncChance, slowFsyncNs, latencyNs, tailChance, tailFactor } = settings;
  const fsyncNs = slowFsyncChance > 0 ? slowFsyncNs : 0;
  const messageNs = latencyNs * (tailChance > 0 ? tailFactor : 2);
  return Math.ceil(servingBoundTimeouts * electionTimeoutMs + (2 * fsyncNs + 8 * messageNs) / 1e6);
}

/** Fewer requests than this leave it open whether the group could have served. */
const minAsked = 3;

/**
 * The members that must serve clients while these links are cut.
 * Any node that hears a majority may lead, so a member must reach all of them, both ways.
 */
export function membersThatServe(members: readonly NodeName[], cut: ReadonlySet<string>): ReadonlySet<NodeName> {
  const whole = (from: NodeName, to: NodeName): boolean => from === to || !cut.has(linkName({ from, to }));
  const hearing = members.filter((to) => 2 * members.filter((from) => whole(from, to)).length > members.length);
  // As in a chain of seven.
  if (hearing.length === 0) return new Set();
  return new Set(members.filter((node) => hearing.every((one) => whole(one, node) && whole(node, one))));
}

/** Measures how long a group has served nothing, and counts the requests in that time. */
export class ServingWatch {
  readonly #calls = new Map<number, number>();
  #group: number | null = null;
  #nodes: ReadonlySet<string> = new Set();
  sinceNs = 0;
  /** Requests to the watched nodes since the last success. */
  asked = 0;
  /** Whether they got any request since `begin`. */
  everAsked = false;

  constructor(private readonly groupOf: (key: JsonValue) => number) {}

  begin(group: number, nodes: ReadonlySet<string>, nowNs: number): void {
    this.#group = group;
    this.#nodes = nodes;
    this.everAsked = false;
    this.#restart(nowNs);
  }

  end(): void {
    this.#group = null;
  }

  feed(event: HistoryEvent): void {
    if (this.#group === null) return;
    if (event.type === "invoke") {
      if (!keysOf(event).some((key) => this.groupOf(key) === this.#group)) return;
      if (event.node !== null && this.#nodes.has(event.node)) {
        this.asked += 1;
        this.everAsked = true;
      }
      this.#calls.set(event.process, event.time);
    } else if (event.type === "ok" && (this.#calls.get(event.process) ?? -1) >= this.sinceNs) this.#restart(event.time);
  }

  #restart(nowNs: number): void {
    this.sinceNs = nowNs;
    this.asked = 0;
    this.#calls.clear();
  }
}

/** The running member that claims to lead with the highest ballot. */
function leaderAmong(members: readonly SimulatedNode[]) {
  let best: { readonly node: SimulatedNode; readonly decided: number; readonly ballot: number } | null = null;
  for (const node of members) {
    const seen = node.state === "running" ? (node.node?.inspect() ?? null) : null;
    const ballot = seen?.ballot[0] ?? 0;
    if (seen === null || !seen.leads || (best !== null && best.ballot >= ballot)) continue;
    best = { node, decided: seen.decided, ballot };
  }
  return best;
}

export class ScenePlayer {
  constructor(private readonly options: ScenePlayerOptions) {}

  /** Plays a scene. Returns false if the group was not healthy in time. */
  async play(scene: Scene, at: number, signal: AbortSignal): Promise<boolean> {
    const { world, random } = this.options;
    await world.delay(scene.at_ms, signal);
    const leader = await this.#waitUntilHealthy(scene, signal);
    if (leader === null) return false;
    const draws = random.fork(`scene ${at}`);
    if (isConnectivity(scene)) await this.#connectivity(scene, leader, draws, signal);
    else await this.#handOver(scene, leader, draws, signal);
    return true;
  }

  get #nowMs(): number {
    return (this.options.world.queue.nowNs - this.options.originNs) / 1e6;
  }

  #membersOf(group: number): readonly SimulatedNode[] {
    const { world, groups } = this.options;
    return (groups().find((layout) => layout.group === group)?.members ?? []).map((name) => world.nodeNamed(name));
  }

  /** Waits until all members run, all links work, and one member leads. Returns the leader. */
  async #waitUntilHealthy(scene: Scene, signal: AbortSignal): Promise<NodeName | null> {
    const { world, endMs } = this.options;
    while (!signal.aborted && this.#nowMs + scene.for_ms <= endMs) {
      const members = this.#membersOf(scene.group);
      const leader = this.#whole(members, new Set()) ? leaderAmong(members) : null;
      if (leader !== null) return leader.node.name;
      await world.delay(pollEveryMs, signal);
    }
    return null;
  }

  /** Every member runs, and among their links exactly these are cut. */
  #whole(members: readonly SimulatedNode[], cut: ReadonlySet<string>): boolean {
    const { world } = this.options;
    if (members.some((node) => node.state !== "running")) return false;
    return members.every(({ name: from }) =>
      members.every(({ name: to }) => {
        if (from === to) return true;
        const link = world.link({ from, to });
        return link.shape === null && (link.cut !== null) === cut.has(linkName({ from, to }));
      }),
    );
  }

  async #connectivity(scene: ConnectivityScene, leader: NodeName, random: Random, signal: AbortSignal): Promise<void> {
    const { world, begin, groups } = this.options;
    const { group, mode } = scene;
    const times = { at_ms: Math.round(this.#nowMs), for_ms: Math.max(1, scene.for_ms), glitch: true };
    const spec = { ...times, kind: "partition", shape: scene.scene, mode, group, scope: "group" } as const;
    const view = { ...unobstructedView(world, groups()), leaders: new Map([[group, leader]]) };
    const planned = definitionOf(spec, builtInKinds).plan(spec, view, random);
    if (planned.type === "void" || !("links" in planned.action)) return;
    const { links } = planned.action;
    const ends: End[] = [];
    let rest = links;
    if (scene.scene === "constrained-election") {
      const hub = this.#membersOf(group).find(
        ({ name }) => name !== leader && !links.some((one) => one.from === name && one.to !== leader),
      )?.name;
      const touches = ({ from, to }: (typeof links)[number]): boolean =>
        (from === leader && to === hub) || (from === hub && to === leader);
      rest = links.filter((link) => !touches(link));
      const why = "the one node that will hear a majority misses the log's end";
      ends.push(await begin(cutLinks(world, spec, links.filter(touches)), cause(scene, why)));
      await world.delay(scene.lag_ms, signal);
    }
    if (!signal.aborted) {
      const open = rest.filter((link) => world.link(link).cut === null);
      ends.push(await begin(cutLinks(world, spec, open), cause(scene)));
      await this.#assertGroupServes(scene, new Set(links.map(linkName)), signal);
    }
    for (const end of ends) await end();
  }

  /** Checks that the group serves, as long as no other fault affects it. */
  async #assertGroupServes(scene: ConnectivityScene, cut: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { world, serving, originNs, endMs } = this.options;
    const members = this.#membersOf(scene.group);
    const incarnations = members.map(({ incarnation }) => incarnation);
    const { system, systemSettings = "" } = world.options;
    const leaseMs = system.leaseOf?.(systemSettings)?.waitMs ?? 0;
    const boundMs = servingBoundMs(system.electionTimeoutMs, world.settings) + leaseMs;
    const untilMs = Math.min(this.#nowMs + scene.for_ms, endMs);
    const names = members.map(({ name }) => name);
    serving.begin(scene.group, membersThatServe(names, cut), world.queue.nowNs - originNs);
    let pure = true;
    while (!signal.aborted && this.#nowMs < untilMs) {
      await world.delay(pollEveryMs, signal);
      pure &&= this.#whole(members, cut) && members.every(({ incarnation }, at) => incarnation === incarnations[at]);
      const idleMs = this.#nowMs - serving.sinceNs / 1e6;
      const [node] = members;
      if (!pure || node === undefined || !serving.everAsked) continue;
      // Too few requests prove nothing, so this does not count as a check.
      if (idleMs > boundMs && serving.asked < minAsked) continue;
      world.invariants?.serves(
        node,
        idleMs <= boundMs,
        () =>
          `group ${scene.group} served nothing for ${boundMs} ms in which a node of it heard a majority ` +
          `(${scene.scene}, links cut: ${[...cut].join(", ")}; ${serving.asked} operations were asked for)`,
      );
      if (idleMs > boundMs) break;
    }
    serving.end();
  }

  async #handOver(scene: HandOverScene, first: NodeName, random: Random, signal: AbortSignal): Promise<void> {
    const { world, endMs } = this.options;
    let former: End | null = null;
    const releases: Promise<void>[] = [];
    for (const [at, step] of scene.steps.entries()) {
      if (signal.aborted || this.#nowMs >= endMs) break;
      const members = this.#membersOf(scene.group);
      const leading = leaderAmong(members.filter((node) => !hasFault(world, node, members)));
      if (leading === null) break;
      if (scene.scene === "leads-twice" && at > 0 && leading.node.name === first) break;
      if (step.overlap_ms === 0) await former?.();
      else if (former !== null) releases.push(world.delay(step.overlap_ms, signal).then(former));
      former = await this.#inject(scene, step, leading.node, members, random);
      await this.#newDecisions(scene, step, leading.decided, members, signal);
    }
    await Promise.all(releases);
    await former?.();
  }

  async #inject(
    scene: HandOverScene,
    step: HandOverStep,
    leader: SimulatedNode,
    members: readonly SimulatedNode[],
    random: Random,
  ): Promise<End | null> {
    const { world, begin } = this.options;
    const followers = members.filter((node) => node !== leader && node.state === "running");
    if (followers.length === 0) return null;
    const { name } = step.target === "leader" ? leader : random.pick(followers);
    const names = members.map((member) => member.name);
    const links = linksBetween([name], names).filter((link) => world.link(link).cut === null);
    const timing = { nowMs: this.#nowMs, forMs: Math.max(1, scene.for_ms), group: scene.group, links };
    return begin(injectionAt(world, name, step, timing), cause(scene, `aims at the ${step.target}`));
  }

  /** Waits until a reachable leader has decided more, or the step times out. */
  async #newDecisions(
    scene: HandOverScene,
    step: HandOverStep,
    before: number,
    members: readonly SimulatedNode[],
    signal: AbortSignal,
  ): Promise<void> {
    const { world } = this.options;
    const untilMs = this.#nowMs + scene.for_ms;
    while (!signal.aborted && this.#nowMs < untilMs) {
      await world.delay(pollEveryMs, signal);
      const leading = leaderAmong(members.filter((node) => !hasFault(world, node, members)));
      if (leading !== null && leading.decided >= before + step.decides) return;
    }
  }
}

/** Not running, or all of its links to the others are cut. */
function hasFault(world: World, node: SimulatedNode, members: readonly SimulatedNode[]): boolean {
  if (node.state !== "running") return true;
  return members.every((other) => other === node || world.link({ from: node.name, to: other.name }).cut !== null);
}

const cause = ({ scene }: Scene, text?: string): string => (text === undefined ? scene : `${scene}: ${text}`);
