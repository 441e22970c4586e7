// Plays scenes in a `World`, which is a whole simulated cluster. A scene (`nemesis/scenes.ts`) is a script of faults that
// reacts to the system, and so reaches states that faults at random times seldom reach. Each scene first waits until
// its group, the nodes that replicate the same keys, is healthy.
//
// - A connectivity scene cuts links so that some node still hears a majority. The group must then keep serving. If it
//   does not, the scene reports a violation to `world.invariants`, the checks that run inside the simulation.
// - A hand-over scene injects one fault after another, at the leader or at a follower. After each, it waits until a
//   leader has decided further entries of the log.
import { linkName, type DirectedLink, type GroupLayout, type NodeName } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import {
  builtInKinds,
  definitionOf,
  isConnectivity,
  linksBetween,
  type ConnectivityScene,
  type HandOverScene,
  type HandOverStep,
  type Scene,
} from "../../../nemesis/index.js";
import { cutLinks, unobstructedView, injectionAt } from "./injections.js";
import type { SimulatedNode, World, WorldSettings } from "../cluster/index.js";
import type { BeginInjection } from "./fault-host.js";
import { membersThatServe, type ServingWatch } from "./serving-watch.js";

/** Ends a fault that a scene has injected. */
type EndFault = () => Promise<void>;

export interface ScenePlayerOptions {
  readonly world: World;
  /** Injects a fault, and records it in the history. */
  readonly begin: BeginInjection;
  readonly random: Random;
  /** The world's time at which the load began. */
  readonly originNs: number;
  /** The end of the load, counted from its start. No fault starts after it. */
  readonly endMs: number;
  readonly groups: () => readonly GroupLayout[];
  /** Measures how long a group has served no client. */
  readonly serving: ServingWatch;
}

/** The simulated time between two looks at the group. */
const pollEveryMs = 10;
/** A group in which some node hears a majority must serve a request within this many election timeouts. */
const servingBoundTimeouts = 2;

/**
 * The time within which a group must serve. Beyond the election timeouts, it allows for two slow fsyncs and eight slow
 * messages.
 */
function servingBoundMs(electionTimeoutMs: number, settings: WorldSettings): number {
  const { slowFsyncChance, slowFsyncNs, latencyNs, tailChance, tailFactor } = settings;
  const fsyncNs = slowFsyncChance > 0 ? slowFsyncNs : 0;
  // A slow message takes `tailFactor` times the usual latency if the network has such outliers, and otherwise double.
  const messageNs = latencyNs * (tailChance > 0 ? tailFactor : 2);
  return Math.ceil(servingBoundTimeouts * electionTimeoutMs + (2 * fsyncNs + 8 * messageNs) / 1e6);
}

/** A group that has served nothing is blamed only if it got at least this many requests in that time. */
const minRequests = 3;

interface Leader {
  readonly node: SimulatedNode;
  /** How many entries of the node's log are decided, which Raft calls committed. */
  readonly decided: number;
  /** The number of its ballot, which Raft calls a term. */
  readonly ballot: number;
}

/** The running member that claims to lead with the highest ballot, or null if none claims to lead. */
function leaderAmong(members: readonly SimulatedNode[]): Leader | null {
  let leader: Leader | null = null;
  for (const node of members) {
    if (node.state !== "running") continue;
    // `node.node` is the protocol's code that runs on the simulated machine, and `inspect` shows its state.
    const state = node.node?.inspect() ?? null;
    if (state === null || !state.leads) continue;

    // A ballot is a list of numbers, of which the first is the term.
    const ballot = state.ballot[0] ?? 0;
    if (leader === null || ballot > leader.ballot) leader = { node, decided: state.decided, ballot };
  }
  return leader;
}

export class ScenePlayer {
  constructor(private readonly options: ScenePlayerOptions) {}

  /** Plays the scene with this index in the schedule. Returns false if the group was not healthy in time. */
  async play(scene: Scene, index: number, signal: AbortSignal): Promise<boolean> {
    const { world } = this.options;
    await world.delay(scene.at_ms, signal);
    const leader = await this.#waitUntilHealthy(scene, signal);
    if (leader === null) return false;

    const random = this.options.random.fork(`scene ${index}`);
    if (isConnectivity(scene)) await this.#playConnectivity(scene, leader, random, signal);
    else await this.#playHandOver(scene, leader, random, signal);
    return true;
  }

  /** The time since the load began. */
  get #nowMs(): number {
    return (this.options.world.queue.nowNs - this.options.originNs) / 1e6;
  }

  #membersOf(group: number): readonly SimulatedNode[] {
    const { world, groups } = this.options;
    const names = groups().find((layout) => layout.group === group)?.members ?? [];
    return names.map((name) => world.nodeNamed(name));
  }

  /**
   * Waits until all members run, all links work, and one member leads. Returns the leader, or null once the scene no
   * longer fits into the load.
   */
  async #waitUntilHealthy(scene: Scene, signal: AbortSignal): Promise<NodeName | null> {
    const { world, endMs } = this.options;
    while (!signal.aborted && this.#nowMs + scene.for_ms <= endMs) {
      const members = this.#membersOf(scene.group);
      const leader = this.#hasOnlyTheseCuts(members, new Set()) ? leaderAmong(members) : null;
      if (leader !== null) return leader.node.name;
      await world.delay(pollEveryMs, signal);
    }
    return null;
  }

  /** Whether every member runs, none of their links is slowed, and exactly the links in `cut` are cut. */
  #hasOnlyTheseCuts(members: readonly SimulatedNode[], cut: ReadonlySet<string>): boolean {
    const { world } = this.options;
    if (members.some((node) => node.state !== "running")) return false;

    return members.every(({ name: from }) =>
      members.every(({ name: to }) => {
        if (from === to) return true;
        const link = world.link({ from, to });
        const isCut = link.cut !== null;
        return link.shape === null && isCut === cut.has(linkName({ from, to }));
      }),
    );
  }

  /** Cuts the links of the partition shape that has the scene's name, and checks that the group keeps serving. */
  async #playConnectivity(
    scene: ConnectivityScene,
    leader: NodeName,
    random: Random,
    signal: AbortSignal,
  ): Promise<void> {
    const { world, begin, groups } = this.options;
    const { group, mode } = scene;
    const times = { at_ms: Math.round(this.#nowMs), for_ms: Math.max(1, scene.for_ms), glitch: true };
    const spec = { ...times, kind: "partition", shape: scene.scene, mode, group, scope: "group" } as const;
    const view = { ...unobstructedView(world, groups()), leaders: new Map([[group, leader]]) };
    const planned = definitionOf(spec, builtInKinds()).plan(spec, view, random);
    if (planned.type === "void" || !("links" in planned.action)) return;

    const { links } = planned.action;
    const endFaults: EndFault[] = [];
    let remainingLinks = links;

    // In the shape `constrained-election`, only one follower, the hub, will hear a majority. It is cut off from the
    // leader first, so that its log is behind when it has to take over.
    if (scene.scene === "constrained-election") {
      const reachesAllFollowers = (node: NodeName): boolean =>
        !links.some(({ from, to }) => from === node && to !== leader);
      const hub = this.#membersOf(group).find(({ name }) => name !== leader && reachesAllFollowers(name))?.name;
      const joinsHubAndLeader = ({ from, to }: DirectedLink): boolean =>
        (from === leader && to === hub) || (from === hub && to === leader);
      remainingLinks = links.filter((link) => !joinsHubAndLeader(link));

      const cause = causeOf(scene, "the one node that will hear a majority misses the log's end");
      endFaults.push(await begin(cutLinks(world, spec, links.filter(joinsHubAndLeader)), cause));
      await world.delay(scene.lag_ms, signal);
    }

    if (!signal.aborted) {
      const uncutLinks = remainingLinks.filter((link) => world.link(link).cut === null);
      endFaults.push(await begin(cutLinks(world, spec, uncutLinks), causeOf(scene)));
      await this.#assertGroupServes(scene, new Set(links.map(linkName)), signal);
    }

    for (const endFault of endFaults) await endFault();
  }

  /**
   * Checks that the group serves while the links in `cut` are cut. The check ends for good when another fault affects
   * the group, because the group may then be right not to serve.
   */
  async #assertGroupServes(scene: ConnectivityScene, cut: ReadonlySet<string>, signal: AbortSignal): Promise<void> {
    const { world, serving, originNs, endMs } = this.options;
    const members = this.#membersOf(scene.group);
    // A node's `incarnation` changes each time that it starts.
    const incarnations = members.map(({ incarnation }) => incarnation);
    const hasNoneRestarted = (): boolean =>
      members.every(({ incarnation }, index) => incarnation === incarnations[index]);

    // A new leader may have to wait until the old one's lease has run out.
    const { system, systemSettings = "" } = world.options;
    const leaseMs = system.leaseOf?.(systemSettings)?.waitMs ?? 0;
    const boundMs = servingBoundMs(system.electionTimeoutMs, world.settings) + leaseMs;
    const untilMs = Math.min(this.#nowMs + scene.for_ms, endMs);

    const names = members.map(({ name }) => name);
    serving.begin(scene.group, membersThatServe(names, cut), world.queue.nowNs - originNs);
    let isOnlyFault = true;
    while (!signal.aborted && this.#nowMs < untilMs) {
      await world.delay(pollEveryMs, signal);
      isOnlyFault &&= this.#hasOnlyTheseCuts(members, cut) && hasNoneRestarted();
      // A violation must name a node, so the group's first member stands for the group.
      const [node] = members;
      if (!isOnlyFault || node === undefined || !serving.hasHadRequest) continue;

      const idleMs = this.#nowMs - serving.sinceNs / 1e6;
      // With too few requests, the silence says nothing about the group, so it is neither passed nor blamed.
      if (idleMs > boundMs && serving.requestCount < minRequests) continue;

      world.invariants?.serves(
        node,
        idleMs <= boundMs,
        () =>
          `group ${scene.group} served nothing for ${boundMs} ms in which a node of it heard a majority ` +
          `(${scene.scene}, links cut: ${[...cut].join(", ")}; ${serving.requestCount} operations were asked for)`,
      );
      if (idleMs > boundMs) break;
    }
    serving.end();
  }

  /** Injects the fault of each step. The fault of a step ends `overlap_ms` after the next step has begun. */
  async #playHandOver(scene: HandOverScene, firstLeader: NodeName, random: Random, signal: AbortSignal): Promise<void> {
    const { world, endMs } = this.options;
    /** Ends the fault of the step before. It is null before the first step, and if that step injected nothing. */
    let endPrevious: EndFault | null = null;
    const delayedEnds: Promise<void>[] = [];

    for (const [index, step] of scene.steps.entries()) {
      if (signal.aborted || this.#nowMs >= endMs) break;
      const members = this.#membersOf(scene.group);
      const leader = reachableLeader(world, members);
      if (leader === null) break;
      // The scene `leads-twice` has reached its goal when the first leader leads again.
      if (scene.scene === "leads-twice" && index > 0 && leader.node.name === firstLeader) break;

      if (step.overlap_ms === 0) await endPrevious?.();
      else if (endPrevious !== null) delayedEnds.push(world.delay(step.overlap_ms, signal).then(endPrevious));

      endPrevious = await this.#injectStep(scene, step, leader.node, members, random);
      await this.#waitForDecisions(scene, step, leader.decided, members, signal);
    }

    await Promise.all(delayedEnds);
    await endPrevious?.();
  }

  /** Injects a step's fault at the leader or at a random follower. Returns null if no follower runs. */
  async #injectStep(
    scene: HandOverScene,
    step: HandOverStep,
    leader: SimulatedNode,
    members: readonly SimulatedNode[],
    random: Random,
  ): Promise<EndFault | null> {
    const { world, begin } = this.options;
    const followers = members.filter((node) => node !== leader && node.state === "running");
    if (followers.length === 0) return null;

    const { name } = step.target === "leader" ? leader : random.pick(followers);
    const names = members.map((member) => member.name);
    const links = linksBetween([name], names).filter((link) => world.link(link).cut === null);
    const context = { nowMs: this.#nowMs, forMs: Math.max(1, scene.for_ms), group: scene.group, links };
    return begin(injectionAt(world, name, step, context), causeOf(scene, `aims at the ${step.target}`));
  }

  /** Waits until a reachable leader has decided `step.decides` further entries, for at most the scene's `for_ms`. */
  async #waitForDecisions(
    scene: HandOverScene,
    step: HandOverStep,
    decidedBefore: number,
    members: readonly SimulatedNode[],
    signal: AbortSignal,
  ): Promise<void> {
    const { world } = this.options;
    const untilMs = this.#nowMs + scene.for_ms;
    while (!signal.aborted && this.#nowMs < untilMs) {
      await world.delay(pollEveryMs, signal);
      const leader = reachableLeader(world, members);
      if (leader !== null && leader.decided >= decidedBefore + step.decides) return;
    }
  }
}

/** The leader among the members that run and can send to another member. An isolated node may still claim to lead. */
function reachableLeader(world: World, members: readonly SimulatedNode[]): Leader | null {
  const canSend = (node: SimulatedNode): boolean =>
    members.some((peer) => peer !== node && world.link({ from: node.name, to: peer.name }).cut === null);
  return leaderAmong(members.filter((node) => node.state === "running" && canSend(node)));
}

/** What the history gives as the cause of a scene's fault. */
const causeOf = ({ scene }: Scene, detail?: string): string => (detail === undefined ? scene : `${scene}: ${detail}`);
