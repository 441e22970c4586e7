// Injects the overlapping faults, scenes and triggers of a swarm into a simulated world.
import { linkName, type NodeName } from "../../cluster/index.js";
import type { FaultStage, JsonValue } from "../../history/index.js";
import {
  definitionOf,
  Planner,
  whyNotHarmed,
  wordsOf,
  type ActiveFault,
  type ClusterView,
  type Fault,
  type FaultKinds,
  type HealReport,
  type Executor,
} from "../../nemesis/index.js";
import { diskTroubles, type SimulatedNode } from "../../simulation/index.js";
import { ScenePlayer, type Begin, type ScenePlayerOptions } from "./play-scenes.js";
import type { Scene } from "./scenes.js";
import { linksOf, strikeNode, worldActionOf, type Strike, type WorldAction } from "./strike.js";
import { SwarmMembers, type SwarmMembersOptions } from "./swarm-members.js";
import { newFile, type Trigger } from "./triggers.js";

/** The name of this nemesis in a plan. */
export const swarmName = "swarm";

export interface SwarmNemesisOptions extends Omit<ScenePlayerOptions, "begin" | "originNs">, SwarmMembersOptions {
  readonly faults: readonly Fault[];
  readonly kinds: FaultKinds;
  readonly triggers: readonly Trigger[];
  readonly scenes: readonly Scene[];
  readonly leaderOf: (group: number) => NodeName | null;
}

interface OpenFault extends Strike {
  readonly fault: number;
}

/** Backoff while a fault waits for a target. */
const retryMs = 20;
const retryMaxMs = 250;

export class SwarmNemesis implements Executor {
  readonly #open = new Map<number, OpenFault>();
  readonly #triggered: Promise<void>[] = [];
  /** Nodes whose disks were damaged or wiped. */
  readonly #harmed = new Set<NodeName>();
  readonly #planner: Planner;
  /** Faults that were carried out; the others found no target while they were due. */
  carriedOut = 0;
  skipped = 0;

  readonly #members: SwarmMembers;

  constructor(private readonly options: SwarmNemesisOptions) {
    this.#planner = new Planner(options.kinds, options.random);
    this.#members = new SwarmMembers(options);
  }

  active(): readonly ActiveFault[] {
    return [...this.#open.values(), ...this.#members.open].map(({ fault, spec, targets }) => {
      return { fault, kind: spec.kind, targets, stage: "confirmed-on" as const };
    });
  }

  async run(signal: AbortSignal): Promise<void> {
    const { faults, triggers, world, endMs } = this.options;
    const endNs = world.queue.nowNs + endMs * 1e6;
    const timed = Promise.all([
      ...faults.map((fault) => this.#one(fault, endNs, signal)),
      this.#playScenes(world.queue.nowNs, signal),
    ]);
    if (triggers.length > 0) {
      const originNs = world.queue.nowNs;
      this.#watch(originNs, signal);
      await world.delay(endMs, signal);
      world.watchMessages(null);
    }
    await timed;
    await Promise.all(this.#triggered);
  }

  async #playScenes(originNs: number, signal: AbortSignal): Promise<void> {
    const { world, scenes, random, endMs, groups, serving } = this.options;
    const begin: Begin = (strike, cause) => {
      const open = this.#start(strike, cause);
      return () => this.#end(open);
    };
    const player = new ScenePlayer({ world, begin, random: random.fork("scenes"), originNs, endMs, groups, serving });
    const played = await Promise.all(scenes.map((scene, at) => player.play(scene, at, signal)));
    this.skipped += played.filter((done) => !done).length;
  }

  /** Strikes when messages that a trigger waits for are sent or arrive. */
  #watch(originNs: number, signal: AbortSignal): void {
    const { triggers, world } = this.options;
    const { nameOf } = world.options.system;
    const states = triggers.map((trigger) => ({ trigger, skipped: 0, struck: 0 }));
    const notice = (what: Trigger["what"], from: SimulatedNode, to: SimulatedNode, is: (name: string) => boolean) => {
      if (signal.aborted) return;
      for (const state of states) {
        const { trigger } = state;
        if (trigger.what !== what || state.struck >= trigger.times) continue;
        if (world.queue.nowNs < originNs + trigger.from_ms * 1e6 || !is(trigger.on)) continue;
        state.skipped += 1;
        if (state.skipped <= trigger.skips) continue;
        state.skipped = 0;
        state.struck += 1;
        this.#triggered.push(this.#strike(trigger, trigger.strikes === "sender" ? from : to, originNs, signal));
      }
    };
    for (const node of world.nodes) node.disk.onNewFile = () => notice("sent", node, node, (name) => name === newFile);
    if (nameOf === undefined) return;
    world.watchMessages((what, from, to, messages) =>
      notice(what, from, to, (name) => messages.some((message) => nameOf(message) === name)),
    );
  }

  /** Injects a trigger's fault at the given node. */
  async #strike(trigger: Trigger, node: SimulatedNode, originNs: number, signal: AbortSignal): Promise<void> {
    const { world, groups, endMs } = this.options;
    await world.delay(trigger.delay_ms, signal);
    const nowMs = (world.queue.nowNs - originNs) / 1e6;
    // A node that joins or leaves is struck too.
    const reported = node.node?.inspect()?.group;
    const group = groups().find((layout) => layout.members.includes(node.name) || layout.group === reported);
    if (signal.aborted || group === undefined || nowMs >= endMs) return;
    const links = linksOf(node.name, group.members);
    const isStruck =
      trigger.do === "cut"
        ? links.some((link) => world.link(link).cut !== null)
        : node.state !== "running" || (diskTroubles.some((how) => how === trigger.do) && node.disk.troubled !== null);
    if (isStruck) return;
    const forMs = Math.min(trigger.for_ms, Math.ceil(endMs - nowMs));
    const strike = strikeNode(node.name, trigger, { nowMs, forMs, group: group.group, links });
    const event = `${trigger.on} ${trigger.what}, ${trigger.delay_ms} ms before; strikes its ${trigger.strikes}`;
    await this.#carryOut(strike, forMs, signal, { triggered_by: event });
  }

  async #one(spec: Fault, endNs: number, signal: AbortSignal): Promise<void> {
    const { world } = this.options;
    await world.delay(spec.at_ms, signal);
    // Fork by time, not by index, so that the draws survive the removal of other faults.
    const isDone = await this.#whenAimed(spec, `swarm ${spec.kind} at ${spec.at_ms}`, signal, (action, targets) =>
      action.type === "members"
        ? this.#members.carryOut({ fault: this.carriedOut++, spec, targets, action }, endNs, signal)
        : this.#carryOut({ spec, action, targets }, spec.for_ms, signal, null),
    );
    if (!isDone) this.skipped += 1;
  }

  async #carryOut(strike: Strike, forMs: number, signal: AbortSignal, cause: JsonValue): Promise<void> {
    const open = this.#start(strike, cause);
    await this.options.world.delay(forMs, signal);
    this.#end(open);
  }

  #start(strike: Strike, cause: JsonValue): OpenFault {
    const open: OpenFault = { fault: this.carriedOut, ...strike };
    this.carriedOut += 1;
    this.#open.set(open.fault, open);
    this.#record(open, "requested", cause);
    this.#apply(open.action);
    this.#record(open, "confirmed-on", this.#evidence(open.action));
    return open;
  }

  /**
   * Waits for a target for as long as the fault was to last. Calls `act` in the step in which it
   * finds one, so that no other fault comes between. False if there was none.
   */
  async #whenAimed(
    spec: Fault,
    label: string,
    signal: AbortSignal,
    act: (action: WorldAction, targets: readonly string[]) => Promise<void>,
  ): Promise<boolean> {
    const { world } = this.options;
    const giveUpNs = world.queue.nowNs + spec.for_ms * 1e6;
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      const planned = this.#planner.plan(spec, `${label}/try ${attempt}`, this.#view(spec));
      if (planned.type === "planned") {
        const [action, targets] = [worldActionOf(spec, planned.action, this.options.groups()), planned.targets];
        // The end of one fault would end the other too.
        if (action.type === "clock" && action.nodes.some((node) => world.nodeNamed(node).machine.trouble !== null))
          return false;
        if (action.type === "damage" && !this.#mayHarm(action)) return false;
        await act(action, targets);
        return true;
      }
      if (!planned.transient || world.queue.nowNs >= giveUpNs) return false;
      await world.delay(Math.min(retryMaxMs, retryMs * 1.5 ** attempt), signal);
    }
    return false;
  }

  #view(spec: Fault): ClusterView {
    const { world, groups, leaderOf } = this.options;
    // Links of a dead node may be cut too, to test what it misses after its return.
    const ofLinks = definitionOf(spec, this.options.kinds).layer === "links";
    // A change must count all members, to leave a majority of whole disks.
    const ofMembers = spec.kind.startsWith("member-");
    // Skip nodes that permanently refuse to serve, so that faults hit the others.
    const there = (name: NodeName): boolean => ofLinks || ofMembers || world.nodeNamed(name).lost === null;
    const layouts = groups().map((layout) => ({ ...layout, members: layout.members.filter(there) }));
    return {
      nodes: world.names.filter(there),
      groups: layouts,
      ...(ofMembers ? { lost: this.#harmed, changing: this.#members.changing } : {}),
      leaders: new Map(layouts.map(({ group }) => [group, leaderOf(group)])),
      processes: new Map(
        world.names.map((name) => [name, ofLinks ? ("running" as const) : world.observeProcess(name).state]),
      ),
      busyLinks: new Set(
        world.network.links
          .filter((link) => link.cut !== null || link.shape !== null)
          .map((link) => linkName({ from: world.node(link.from).name, to: world.node(link.to).name })),
      ),
    };
  }

  #apply(action: Strike["action"]): void {
    const { world } = this.options;
    if (action.type === "damage") this.#damage(action);
    else if (action.type === "cut") for (const link of action.links) world.cut(link, action.mode);
    else if ("links" in action) for (const link of action.links) world.shape(link, action.shape);
    else
      for (const node of action.nodes) {
        if (action.type === "disk") world.troubleDisk(node, action.how);
        else if (action.type === "clock") world.setClock(node, action.trouble);
        else if (action.type === "pause") world.pause(node);
        else world.stop(node, "SIGKILL");
        if (action.type === "restart") world.start(node);
      }
  }

  /** Damages the disk and kills the process, so that the next process reads the damage. */
  #damage({ how, bits, nodes }: Extract<WorldAction, { readonly type: "damage" }>): void {
    const { world, random } = this.options;
    for (const node of nodes) {
      this.#harmed.add(node);
      if (how === "latent-error") world.breakSector(node);
      else if (how === "bit-flip") world.flipBits(node, bits, random.fork(`flip on ${node} at ${world.queue.nowNs}`));
      world.stop(node, "SIGKILL");
      if (how === "wipe-disk") world.wipeDisk(node);
    }
  }

  /** Damage may hit only a minority of each group in one run; bit flips need data on the disk. */
  #mayHarm({ how, nodes }: Extract<WorldAction, { readonly type: "damage" }>): boolean {
    const { world, groups } = this.options;
    if (nodes.some((node) => this.#harmed.has(node))) return false;
    if (how === "bit-flip" && nodes.some((node) => world.nodeNamed(node).disk.batches < 2)) return false;
    return whyNotHarmed(nodes, { groups: groups(), lost: this.#harmed, changing: this.#members.changing }) === null;
  }

  /** The observed state of the fault's targets. */
  #evidence(action: Strike["action"]): JsonValue {
    const { world } = this.options;
    if ("links" in action)
      return Object.fromEntries(
        action.links.map((link) => {
          const { cut, shape } = world.link(link);
          return [linkName(link), cut ?? (shape === null ? "whole" : "slow")];
        }),
      );
    const ofNode = (node: NodeName): JsonValue => {
      const { state, incarnation } = world.observeProcess(node);
      const { disk, lost, machine } = world.nodeNamed(node);
      if (action.type === "clock") return machine.trouble?.how ?? "right";
      if (action.type === "disk") return disk.troubled ?? "healthy";
      if (action.type === "damage") return { state, [action.how]: true, refused: lost };
      return action.type === "restart" ? { state, incarnation } : state;
    };
    return Object.fromEntries(action.nodes.map((node) => [node, ofNode(node)]));
  }

  #end(open: OpenFault): void {
    if (!this.#open.delete(open.fault)) return;
    const { world } = this.options;
    const { action } = open;
    this.#record(open, "heal-requested", null);
    if ("links" in action) for (const link of action.links) world.heal(link);
    else if (action.type === "clock") for (const node of action.nodes) world.setClock(node, null);
    else
      for (const node of action.nodes) {
        if (action.type === "disk") world.healDisk(node);
        // Only a crash shows what a node has lost by going on after an error.
        if (action.type === "disk" && world.nodeNamed(node).disk.hasFailedUnderNode) world.stop(node, "SIGKILL");
        const { alive, state } = world.nodeNamed(node);
        if (state === "paused" && action.type === "pause") world.resume(node);
        // Also restarts a node that died of a disk error.
        else if (!alive && action.type !== "pause") world.start(node);
      }
    this.#record(open, "confirmed-off", this.#evidence(action));
  }

  #record({ fault, spec, targets }: OpenFault, stage: FaultStage, evidence: JsonValue): void {
    const words = stage === "requested" ? { words: wordsOf(spec, targets, this.options.kinds) } : {};
    this.options.record({ type: "fault", fault, stage, kind: spec.kind, spec, targets, evidence, ...words });
  }

  async finalHeal(): Promise<HealReport> {
    const { world } = this.options;
    for (const open of this.#open.values()) this.#end(open);
    for (const { from, to } of world.network.links)
      world.heal({ from: world.node(from).name, to: world.node(to).name });
    for (const node of world.nodes) {
      world.healDisk(node.name);
      if (node.state === "paused") world.resume(node.name);
      else if (node.state === "exited" && node.lost === null) world.start(node.name);
    }
    const dead = world.nodes
      .filter((node) => !node.alive && node.lost === null)
      .map((node) => `${node.name} cannot be started`);
    const problems = [...dead, ...(await this.#members.settle())];
    return { healed: problems.length === 0, problems, linksHealed: true, refused: [] };
  }
}
