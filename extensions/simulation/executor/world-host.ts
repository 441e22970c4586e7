// Lets the executor of overlapping faults run in a simulated world (see `fault-host.ts` for the interface).
//
// A world is the whole simulated cluster: its nodes, disks, network and clock. All of that is in this process, so the
// host can read the effect of each fault at once. It can also watch each message for triggers, which are rules that
// inject a fault when a message passes (`nemesis/triggers.ts`), and play scenes, which are scripts of several faults.
import { diskFaults, linkName, type DirectedLink, type NodeName, type System } from "../../../cluster/index.js";
import { ScenePlayer } from "./play-scenes.js";
import { ServingWatch } from "./serving-watch.js";
import { injectionAt } from "./injections.js";
import {
  definitionOf,
  isChangeOfMembers,
  linksCutBy,
  newFile,
  NodeControl,
  observationOfLinks,
  observationOfNodes,
  seenAtNode,
  seenOnLink,
  type ClusterView,
  type ExecutorRun,
  type ListedFault,
  type NodeControlOptions,
  type Notice,
  type Observation,
  type ObservedLink,
  type ObservedNode,
  type Trigger,
} from "../../../nemesis/index.js";
import type { World } from "../cluster/index.js";
import type { FaultHost, BeginInjection, Moment, Injection } from "./fault-host.js";

/**
 * Restarts a node without waiting for its exit. A simulated node stops and starts at once, so when several nodes are
 * restarted, each is back before the next one stops.
 */
class WorldControl extends NodeControl {
  override async restart(node: NodeName, stopMode: "kill" | "terminate"): Promise<void> {
    await Promise.all([this.stop(node, stopMode), this.cluster.processes.start(node)]);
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

    // A trigger may also wait for a new file. That event is reported like a message that the node sends to itself. The
    // last argument of `notice` is a function: it gets the event that a trigger waits for, and returns the name of the
    // current event if the two match, and otherwise null.
    for (const { name, disk } of world.nodes)
      disk.onNewFile = () => notice("sent", name, name, (awaited) => (awaited === newFile ? newFile : null));

    // Triggers wait for messages by name, so a system that does not name its messages has none to watch.
    if (nameOf === undefined) return;
    world.watchMessages((event, from, to, messages) =>
      notice(event, from.name, to.name, (awaited) =>
        typeof awaited === "string" && messages.some((message) => nameOf(message) === awaited) ? awaited : null,
      ),
    );
  }

  async play(begin: BeginInjection, signal: AbortSignal): Promise<number> {
    const { plan, schedule, random, groups, subscribe } = this.options;
    const { scenes } = schedule;
    const serving = new ServingWatch((key) => this.system.groupOfKey(key, groups()));
    if (scenes.length > 0) subscribe((event) => serving.feed(event));

    const setting = { world: this.world, originNs: this.nowNs(), endMs: plan.time_limit_ms, groups, serving };
    const player = new ScenePlayer({ ...setting, begin, random: random.fork("scenes") });
    const played = await Promise.all(scenes.map((scene, index) => player.play(scene, index, signal)));
    return played.filter((wasPlayed) => !wasPlayed).length;
  }

  /**
   * A world can match messages only by their names. It supports `companions`, the further nodes that a trigger hits,
   * only for a cut.
   */
  takes(trigger: Trigger): boolean {
    return typeof trigger.on === "string" && (trigger.do === "cut" || trigger.companions === undefined);
  }

  injectionOf(trigger: Trigger, name: NodeName, moment: Moment): Injection | null {
    const { world } = this;
    const node = world.nodeNamed(name);
    // A node that joins or leaves can be a target too. It may be in no list of members, so its own state is inspected
    // for its group.
    const ownGroup = node.node?.inspect()?.group;
    const group = this.options.groups().find((layout) => layout.members.includes(name) || layout.group === ownGroup);
    if (group === undefined) return null;

    const links = linksCutBy(trigger, name, group.members);
    const isSecondDiskFault = diskFaults.some((kind) => kind === trigger.do) && node.disk.troubled !== null;
    const hasFault =
      trigger.do === "cut"
        ? links.some((link) => world.link(link).cut !== null)
        : node.state !== "running" || isSecondDiskFault;
    return hasFault ? null : injectionAt(world, name, trigger, { ...moment, group: group.group, links });
  }

  view(spec: ListedFault): ClusterView {
    const { world } = this;
    const { groups, leaderOf, askStatuses, kinds } = this.options;

    // The links of a dead node may be cut too, to test what it misses after its return. So for a fault of links, the
    // view below shows every node as running.
    const isLinkFault = definitionOf(spec, kinds).layer === "links";
    // A node that refuses to serve for good after disk damage (`lost`) is left out, so that faults hit the other nodes.
    // But a membership change must see all members, to make sure that a majority with intact disks remains.
    const isCandidate = (name: NodeName): boolean =>
      isLinkFault || isChangeOfMembers(spec) || world.nodeNamed(name).lost === null;
    const layouts = groups().map((layout) => ({ ...layout, members: layout.members.filter(isCandidate) }));

    askStatuses();
    return {
      nodes: world.names.filter(isCandidate),
      groups: layouts,
      leaders: new Map(layouts.map(({ group }) => [group, leaderOf(group)])),
      // A link is busy if it is cut, or if it has a `shape`, which is an injected delay.
      processes: new Map(world.nodes.map(({ name, state }) => [name, isLinkFault ? "running" : state])),
      busyLinks: new Set(
        world.network.links
          .filter((link) => link.cut !== null || link.shape !== null)
          .map((link) => linkName({ from: world.node(link.from).name, to: world.node(link.to).name })),
      ),
    };
  }

  /** A clock may have only one fault at a time, because healing either of two would set the clock right. */
  allows(spec: ListedFault, nodes: readonly NodeName[]): boolean {
    const isClockFault = definitionOf(spec, this.options.kinds).layer === "clocks";
    return !isClockFault || nodes.every((node) => this.world.nodeNamed(node).machine.trouble === null);
  }

  /** A world carries out each call at once, so the state of the targets always confirms the fault. */
  observe({ action }: Injection): Observation {
    if ("links" in action)
      return observationOfLinks(action.links.map((link) => [linkName(link), this.#observeLink(link)]));
    return observationOfNodes(action.nodes.map((node) => [node, this.#observeNode(node)]));
  }

  #observeLink(link: DirectedLink): ObservedLink {
    const { cut, shape } = this.world.link(link);
    const state = cut ?? (shape === null ? "whole" : "slow");
    return seenOnLink(true, { extra: { state } });
  }

  #observeNode(node: NodeName): ObservedNode {
    const { state, incarnation, disk, lost, machine } = this.world.nodeNamed(node);
    const troubles = Object.entries({ disk: disk.troubled, clock: machine.trouble?.how ?? null, refused: lost });
    const present = troubles.filter(([, trouble]) => trouble !== null);
    return seenAtNode(true, { state, extra: { incarnation, ...Object.fromEntries(present) } });
  }

  async problemsAfterHeal(): Promise<readonly string[]> {
    const downForNoReason = this.world.nodes.filter(({ alive, lost }) => !alive && lost === null);
    return downForNoReason.map(({ name }) => `${name} cannot be started`);
  }
}
