// A simulated world as the host of overlapping faults. It adds scenes, and reads the effect of each fault at once.
import { diskFaults, linkName, type DirectedLink, type NodeName, type System } from "../../../cluster/index.js";
import { ScenePlayer, ServingWatch } from "./play-scenes.js";
import { injectionAt } from "./injections.js";
import { linksCutBy, newFile, type Notice, type Trigger } from "../../triggers.js";
import type { World } from "../../../cluster/simulation/index.js";
import { definitionOf, type Fault } from "../../faults/index.js";
import { isChangeOfMembers, type FaultHost, type BeginInjection, type Moment, type Injection } from "../fault-host.js";
import { NodeControl, type NodeControlOptions } from "../../faults/node-control.js";
import type { ClusterView } from "../../faults/view.js";
import type { ExecutorRun } from "../contract.js";
import {
  observationOfLinks,
  observationOfNodes,
  seenAtNode,
  seenOnLink,
  type Observation,
  type ObservedLink,
  type ObservedNode,
} from "../../faults/confirmation.js";

/** A world acts at once, so one node is back before the next one stops. */
class WorldControl extends NodeControl {
  override async restart(node: NodeName, how: "kill" | "terminate"): Promise<void> {
    await Promise.all([this.stop(node, how), this.cluster.processes.start(node)]);
  }
}

export class WorldHost implements FaultHost {
  constructor(
    private readonly world: World,
    private readonly system: Pick<System, "groupOfKey">,
    private readonly options: ExecutorRun,
  ) {}

  nowNs(): number {
    return this.world.queue.nowNs;
  }

  control(options: NodeControlOptions): NodeControl {
    return new WorldControl(options);
  }

  listen(notice: Notice | null): void {
    const { world } = this;
    const { nameOf } = world.options.system;
    if (notice === null) return world.watchMessages(null);
    for (const { name, disk } of world.nodes)
      disk.onNewFile = () => notice("sent", name, name, (awaited) => (awaited === newFile ? newFile : null));
    if (nameOf === undefined) return;
    world.watchMessages((what, from, to, messages) =>
      notice(what, from.name, to.name, (on) =>
        typeof on === "string" && messages.some((message) => nameOf(message) === on) ? on : null,
      ),
    );
  }

  async play(begin: BeginInjection, signal: AbortSignal): Promise<number> {
    const { plan, schedule, random, groups, subscribe } = this.options;
    const { scenes } = schedule;
    const serving = new ServingWatch((key) => this.system.groupOfKey(key, groups()));
    if (scenes.length > 0) subscribe((event) => serving.feed(event));
    const stage = { world: this.world, originNs: this.nowNs(), endMs: plan.time_limit_ms, groups, serving };
    const player = new ScenePlayer({ ...stage, begin, random: random.fork("scenes") });
    const played = await Promise.all(scenes.map((scene, at) => player.play(scene, at, signal)));
    return played.filter((done) => !done).length;
  }

  takes(trigger: Trigger): boolean {
    return typeof trigger.on === "string" && (trigger.do === "cut" || trigger.companions === undefined);
  }

  injectionOf(trigger: Trigger, name: NodeName, moment: Moment): Injection | null {
    const { world } = this;
    const node = world.nodeNamed(name);
    // A node that joins or leaves is a target too.
    const reported = node.node?.inspect()?.group;
    const group = this.options.groups().find((one) => one.members.includes(name) || one.group === reported);
    if (group === undefined) return null;
    const links = linksCutBy(trigger, name, group.members);
    const hasFault =
      trigger.do === "cut"
        ? links.some((link) => world.link(link).cut !== null)
        : node.state !== "running" || (diskFaults.some((how) => how === trigger.do) && node.disk.troubled !== null);
    return hasFault ? null : injectionAt(world, name, trigger, { ...moment, group: group.group, links });
  }

  view(spec: Fault): ClusterView {
    const { world } = this;
    const { groups, leaderOf, askStatuses, kinds } = this.options;
    // Links of a dead node may be cut too, to test what it misses after its return.
    const ofLinks = definitionOf(spec, kinds).layer === "links";
    // Skip nodes that permanently refuse to serve, so that faults hit the others. But a change must
    // count all members, to leave a majority of whole disks.
    const there = (name: NodeName): boolean =>
      ofLinks || isChangeOfMembers(spec) || world.nodeNamed(name).lost === null;
    const layouts = groups().map((layout) => ({ ...layout, members: layout.members.filter(there) }));
    askStatuses();
    return {
      nodes: world.names.filter(there),
      groups: layouts,
      leaders: new Map(layouts.map(({ group }) => [group, leaderOf(group)])),
      processes: new Map(world.nodes.map(({ name, state }) => [name, ofLinks ? "running" : state])),
      busyLinks: new Set(
        world.network.links
          .filter((link) => link.cut !== null || link.shape !== null)
          .map((link) => linkName({ from: world.node(link.from).name, to: world.node(link.to).name })),
      ),
    };
  }

  /** A clock takes one fault at a time, because the end of one would end the other too. */
  allows(spec: Fault, nodes: readonly NodeName[]): boolean {
    const isOfClocks = definitionOf(spec, this.options.kinds).layer === "clocks";
    return !isOfClocks || nodes.every((node) => this.world.nodeNamed(node).machine.trouble === null);
  }

  /** A world carries out each call at once, so the state of the targets always confirms the fault. */
  observe({ action }: Injection): Observation {
    if ("links" in action) return observationOfLinks(action.links.map((link) => [linkName(link), this.#seeLink(link)]));
    return observationOfNodes(action.nodes.map((node) => [node, this.#seeNode(node)]));
  }

  #seeLink(link: DirectedLink): ObservedLink {
    const { cut, shape } = this.world.link(link);
    const state = cut ?? (shape === null ? "whole" : "slow");
    return seenOnLink(true, { extra: { state } });
  }

  #seeNode(node: NodeName): ObservedNode {
    const { state, incarnation, disk, lost, machine } = this.world.nodeNamed(node);
    const troubles = Object.entries({ disk: disk.troubled, clock: machine.trouble?.how ?? null, refused: lost });
    const present = troubles.filter(([, trouble]) => trouble !== null);
    return seenAtNode(true, { state, extra: { incarnation, ...Object.fromEntries(present) } });
  }

  async problemsAfterHeal(): Promise<readonly string[]> {
    return this.world.nodes.flatMap(({ name, alive, lost }) =>
      !alive && lost === null ? `${name} cannot be started` : [],
    );
  }
}
