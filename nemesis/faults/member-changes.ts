// Carries out the membership changes that the faults of `members.ts` ask for.
//
// A request that timed out may still take effect at any time. So no change is ever given up: it is requested again and
// again until it is acknowledged and the nodes' lists of members show it, and only then undone. Each changing node has
// a list of the steps that are still to do. The fault's start does the first part of them, and its end the rest.
// Whatever is left is done when the run undoes all faults after its load.
//
// The steps (see `MemberStep`) depend on what the system does with a node that is removed from its group:
//
//   a removed node   change    steps at the start   steps at the end
//   keeps running    add       add                  remove
//                    remove    remove               add
//                    replace   remove, renew        add
//   stops            any       remove, stop         enlist, add
import type { MemberChange, Members, NodeName, NodeStatus } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import type { Changing } from "./view.js";
import { observationOfNodes, seenAtNode, type Observation, type ObservedNode } from "./confirmation.js";

export interface MemberChangesOptions {
  /** The statuses of the nodes that answer now. */
  readonly statuses: () => Promise<readonly NodeStatus[]>;
  /** The system's own means to change and list its members. */
  readonly members: () => Members;
  /** Kills the node if it runs, and waits until it has ended. */
  readonly stop: (node: NodeName) => Promise<void>;
  readonly wipe: (node: NodeName) => Promise<void>;
  readonly start: (node: NodeName) => Promise<void>;
  readonly wait: (ms: number) => Promise<void>;
}

/**
 * - `add` and `remove` ask the system for the change.
 * - `renew` restarts the node on an empty disk.
 * - `stop` stops the node, and marks it as removed.
 * - `enlist` prepares the stopped node to join, on an empty disk if it needs one.
 */
type MemberStep = MemberChange["how"] | "renew" | "stop" | "enlist";

interface Steps {
  /** The steps that make the change. */
  readonly begin: readonly MemberStep[];
  /** The steps that undo it. */
  readonly end: readonly MemberStep[];
}

/** The steps of each change, for a system whose removed nodes keep running. */
const stepsIfServing: Readonly<Record<Changing["how"], Steps>> = {
  add: { begin: ["add"], end: ["remove"] },
  remove: { begin: ["remove"], end: ["add"] },
  replace: { begin: ["remove", "renew"], end: ["add"] },
};
/** The steps of any change, for a system whose removed nodes stop. */
const stepsIfStopping: Steps = { begin: ["remove", "stop"], end: ["enlist", "add"] };

interface PendingChange extends Changing {
  /** The steps that are still to do, the next one first. */
  readonly steps: MemberStep[];
  /** How many of the last steps belong to the end of the fault. */
  readonly endStepCount: number;
}

/** The wait after a failed attempt. */
const retryMs = 50;
/**
 * The wait after a failed attempt if removed nodes stop. It is longer, because a change then waits seconds for a boot,
 * and each attempt asks all nodes for their status.
 */
const retryIfStoppingMs = 200;

/**
 * The time limit of a request, after this many failed ones. At first it is short, because the node that is asked may be
 * cut off, and the next attempt asks another. It doubles with every third failure, because all nodes may be slow.
 */
const timeoutMsAfter = (failures: number): number => Math.min(4_000, 500 * 2 ** Math.floor(failures / 3));

/** Whether to stop trying for now. */
export type IsPastDeadline = () => boolean;

export class MemberChanges {
  readonly #pending = new Map<NodeName, PendingChange>();
  /** Counts the requests, so that the nodes take turns in being asked. */
  #requestCount = 0;
  /** If removed nodes stop, only one node changes at a time. This is that node, or null. */
  #exclusiveNode: NodeName | null = null;

  constructor(private readonly options: MemberChangesOptions) {}

  /** The nodes whose changes are not undone yet. */
  get changing(): ReadonlyMap<NodeName, Changing> {
    return this.#pending;
  }

  /** Whether a node stops when it is removed from its group. */
  get stopsNodes(): boolean {
    return this.options.members().removedNode !== "serves";
  }

  /** Makes the change, or goes on with it. If that is not confirmed, the evidence says which step is open, and why. */
  begin(
    { how, group, nodes }: Changing & { readonly nodes: readonly NodeName[] },
    isPastDeadline: IsPastDeadline,
  ): Promise<Observation> {
    const { begin, end } = this.stopsNodes ? stepsIfStopping : stepsIfServing[how];
    for (const node of nodes) {
      if (!this.#pending.has(node))
        this.#pending.set(node, { how, group, steps: [...begin, ...end], endStepCount: end.length });
    }
    return this.#runSteps(nodes, "begin", isPastDeadline);
  }

  /** Completes the changes of these nodes, and undoes them. */
  end(nodes: readonly NodeName[], isPastDeadline: IsPastDeadline): Promise<Observation> {
    return this.#runSteps(nodes, "end", isPastDeadline);
  }

  async #runSteps(nodes: readonly NodeName[], upTo: keyof Steps, isPastDeadline: IsPastDeadline): Promise<Observation> {
    const observations = nodes.map(
      async (node) => [node, await this.#runStepsOfNode(node, upTo, isPastDeadline)] as const,
    );
    return observationOfNodes(await Promise.all(observations));
  }

  /** Runs the node's pending steps, up to the last one of `upTo`. A step that fails is repeated until the deadline. */
  async #runStepsOfNode(node: NodeName, upTo: keyof Steps, isPastDeadline: IsPastDeadline): Promise<ObservedNode> {
    const pending = this.#pending.get(node);
    let observation = seenAtNode(true, {});
    if (pending === undefined) return observation;

    const stepsToKeep = upTo === "begin" ? pending.endStepCount : 0;
    let failures = 0;
    while (pending.steps.length > stepsToKeep) {
      const [step] = pending.steps;
      if (step === undefined) break;

      try {
        if (this.stopsNodes) this.#claimExclusiveChange(node);
        if (step === "add" || step === "remove")
          observation = await this.#requestChange({ how: step, node }, pending.group, failures);
        else await this.#prepareNode(step, node, pending);

        // If removed nodes stop, `stop` is the last step of a fault's start, and `add` the last step of its end. So
        // after either, another node may change.
        if (step === "stop" || step === "add") this.#exclusiveNode = null;
        pending.steps.shift();
      } catch (error) {
        if (isPastDeadline()) return seenAtNode(false, { extra: { open_step: step, why: messageOf(error) } });
        failures += 1;
        await this.options.wait(this.stopsNodes ? retryIfStoppingMs : retryMs);
      }
    }

    if (pending.steps.length === 0) this.#pending.delete(node);
    return observation;
  }

  /** Makes this node the only one that changes. Throws while another node is changing, so that the step is retried. */
  #claimExclusiveChange(node: NodeName): void {
    this.#exclusiveNode ??= node;
    if (this.#exclusiveNode !== node)
      throw new Error(`this change must wait until that of ${this.#exclusiveNode} is complete`);
  }

  /** Runs a step that concerns only the node's process and disk. */
  async #prepareNode(step: Exclude<MemberStep, MemberChange["how"]>, node: NodeName, { how }: Changing): Promise<void> {
    const { members, stop, wipe, start } = this.options;
    // Each of these steps needs a stopped node. Another fault or the final heal may have started it since the last
    // step.
    await stop(node);
    if (step === "stop") return members().mark(node, "removed");

    if (how === "replace" || members().removedNode === "loses-disk") await wipe(node);
    if (step === "renew") await start(node);
    else members().mark(node, "joining");
  }

  /**
   * Asks one node for the change, once, after this many failed requests. Throws unless the change is acknowledged and
   * the members list it.
   */
  async #requestChange(change: MemberChange, group: number, failures: number): Promise<ObservedNode> {
    const members = this.options.members();

    // The ready nodes are asked in rotation. A node that stops when it is removed may do so before it answers, so its
    // turn comes after those of the others. It must have one, because it may be a leader to which nobody forwards.
    // Such a node is never asked to add itself, because it knows nothing of the group yet.
    const readyNodes = await this.#memberLists(group);
    const others = readyNodes.filter(({ node }) => node !== change.node);
    const mayAskItself = !this.stopsNodes || (change.how === "remove" && failures >= others.length);
    const candidates = mayAskItself ? readyNodes : others;
    const through = candidates[this.#requestCount % candidates.length]?.node;
    this.#requestCount += 1;
    if (through === undefined) throw new Error(`no node of group ${group} is ready`);

    if (this.stopsNodes && change.how === "remove") members.mark(change.node, "leaving");
    await members.change(change, through, timeoutMsAfter(failures)).catch((error: unknown) => {
      throw new Error(`the request to ${through} failed: ${messageOf(error)}`);
    });

    // Some systems have a command that lists their members. For the other systems, `members.list` gives undefined, and
    // the list from the node's status is used.
    const fromStatuses = await this.#memberLists(group);
    const lists = fromStatuses.map(async (fromStatus) => ({
      ...fromStatus,
      members: (await members.list(fromStatus.node).catch(() => [])) ?? fromStatus.members,
    }));
    // An acknowledgement is not enough. After a wipe, the group may have added the node under the id that it had with
    // its old disk. The lists then lack the change, and the error below makes the caller repeat the request.
    const observation = observeChange(change, await Promise.all(lists));
    if (!observation.confirmed)
      throw new Error(`the change was acknowledged, but the nodes list ${JSON.stringify(observation.evidence.extra)}`);

    if (change.how === "add") members.mark(change.node, "member");
    return observation;
  }

  /** The members of the group according to the status of each node that is ready. */
  async #memberLists(group: number): Promise<readonly MemberList[]> {
    const statuses = await this.options.statuses();
    return statuses
      .filter(({ ready }) => ready)
      .flatMap(({ node, groups }) =>
        groups.filter((status) => status.group === group).map(({ epoch, members }) => ({ node, epoch, members })),
      );
  }
}

/** The members of a group as one node knows them. */
export interface MemberList {
  /** The node that reports this list. */
  readonly node: NodeName;
  /** The version of the list, if the system numbers them. */
  readonly epoch?: number | undefined;
  readonly members: readonly NodeName[];
}

const areSameNodes = (first: readonly NodeName[], second: readonly NodeName[]): boolean =>
  first.toSorted().join() === second.toSorted().join();

/**
 * Confirms that some list of members has the change, and that a majority of the members on it report this same list.
 * An added node must itself report it. If the system numbers its lists, only those with the newest epoch count.
 */
export function observeChange({ how, node }: MemberChange, lists: readonly MemberList[]): ObservedNode {
  const newestEpoch = Math.max(...lists.map(({ epoch = 0 }) => epoch));
  const newest = lists.filter(({ epoch = 0 }) => epoch === newestEpoch);

  for (const { epoch, members } of newest) {
    const agreeing = newest.filter((list) => members.includes(list.node) && areSameNodes(list.members, members));
    const reporters = agreeing.map((list) => list.node);
    const isChanged = how === "add" ? reporters.includes(node) : !members.includes(node);
    if (isChanged && 2 * reporters.length > members.length) {
      const version = epoch === undefined ? {} : { epoch };
      return seenAtNode(true, { extra: { ...version, members, reported_by: reporters } });
    }
  }
  return seenAtNode(false, { extra: Object.fromEntries(newest.map((list) => [list.node, list.members])) });
}
