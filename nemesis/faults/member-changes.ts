// Carries out membership changes, for both executors.
//
// An indeterminate change may still take effect at any time. So none is ever given up: it is
// asked for until it is acknowledged, and only then undone. The pending steps of a fault stay on a list, which
// the final heal works off.
import type { MemberChange, Members, NodeName, NodeStatus } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import type { Changing } from "./view.js";
import { observationOfNodes, seenAtNode, type Observation, type ObservedNode } from "./confirmation.js";

export interface MemberChangesOptions {
  /** The statuses of the nodes that answer now. */
  readonly statuses: () => Promise<readonly NodeStatus[]>;
  readonly members: () => Members;
  /** Kills the node if it runs, and waits until it has ended. */
  readonly stop: (node: NodeName) => Promise<void>;
  readonly wipe: (node: NodeName) => Promise<void>;
  readonly start: (node: NodeName) => Promise<void>;
  readonly wait: (ms: number) => Promise<void>;
}

/** `renew` restarts a node on an empty disk. `enlist` makes a stopped node ready to join. */
type Step = MemberChange["how"] | "renew" | "stop" | "enlist";
type Steps = Readonly<Record<"begin" | "end", readonly Step[]>>;

const stepsIfServing: Readonly<Record<Changing["how"], Steps>> = {
  add: { begin: ["add"], end: ["remove"] },
  remove: { begin: ["remove"], end: ["add"] },
  replace: { begin: ["remove", "renew"], end: ["add"] },
};
const stepsIfStopping: Steps = { begin: ["remove", "stop"], end: ["enlist", "add"] };

interface PendingChange extends Changing {
  readonly steps: Step[];
  /** So many of the last steps end the fault. */
  readonly ending: number;
}

/** A change that waits for a boot takes seconds, and each attempt asks all nodes. */
const retryMs = { serving: 50, stopping: 200 } as const;

/** At first it is short, because the asked node may be cut off. It grows, because all may be slow. */
const timeoutAfter = (failures: number): number => Math.min(4_000, 500 * 2 ** Math.floor(failures / 3));

/** Whether to stop trying for now. */
export type IsPastDeadline = () => boolean;

export class MemberChanges {
  readonly #pending = new Map<NodeName, PendingChange>();
  #asked = 0;
  /** The node whose change is under way, if changes must not overlap. */
  #turn: NodeName | null = null;

  constructor(private readonly options: MemberChangesOptions) {}

  /** The nodes whose changes are not undone yet. */
  get changing(): ReadonlyMap<NodeName, Changing> {
    return this.#pending;
  }

  get stopsNodes(): boolean {
    return this.options.members().removedNode !== "serves";
  }

  /** Makes the change, or goes on with it. If that is not confirmed, the evidence says which step is open, and why. */
  begin(
    { how, group, nodes }: Changing & { readonly nodes: readonly NodeName[] },
    isPastDeadline: IsPastDeadline,
  ): Promise<Observation> {
    const { begin, end } = this.stopsNodes ? stepsIfStopping : stepsIfServing[how];
    for (const node of nodes)
      if (!this.#pending.has(node))
        this.#pending.set(node, { how, group, steps: [...begin, ...end], ending: end.length });
    return this.#workOff(nodes, "begin", isPastDeadline);
  }

  /** Completes the changes of these nodes, and undoes them. */
  end(nodes: readonly NodeName[], isPastDeadline: IsPastDeadline): Promise<Observation> {
    return this.#workOff(nodes, "end", isPastDeadline);
  }

  async #workOff(nodes: readonly NodeName[], upTo: keyof Steps, isPastDeadline: IsPastDeadline): Promise<Observation> {
    const observations = nodes.map(async (node) => [node, await this.#workOffNode(node, upTo, isPastDeadline)] as const);
    return observationOfNodes(await Promise.all(observations));
  }

  async #workOffNode(node: NodeName, upTo: keyof Steps, isPastDeadline: IsPastDeadline): Promise<ObservedNode> {
    const pending = this.#pending.get(node);
    let observation = seenAtNode(true, {});
    if (pending === undefined) return observation;
    const leaving = upTo === "begin" ? pending.ending : 0;
    let failures = 0;
    for (let [step] = pending.steps; step !== undefined && pending.steps.length > leaving; [step] = pending.steps) {
      try {
        if (this.stopsNodes && (this.#turn ??= node) !== node) throw new Error(`it waits for ${this.#turn}`);
        if (step === "add" || step === "remove")
          observation = await this.#change({ how: step, node }, pending.group, timeoutAfter(failures));
        else await this.#prepare(step, node, pending);
        if (step === "stop" || step === "add") this.#turn = null;
        pending.steps.shift();
      } catch (error) {
        if (isPastDeadline()) return seenAtNode(false, { extra: { open_step: step, why: messageOf(error) } });
        failures += 1;
        await this.options.wait(this.stopsNodes ? retryMs.stopping : retryMs.serving);
      }
    }
    if (pending.steps.length === 0) this.#pending.delete(node);
    return observation;
  }

  async #prepare(step: Exclude<Step, MemberChange["how"]>, node: NodeName, { how }: Changing): Promise<void> {
    const { members, stop, wipe, start } = this.options;
    // Another fault or the final heal may have started the node again.
    await stop(node);
    if (step === "stop") return members().mark(node, "removed");
    if (how === "replace" || members().removedNode === "loses-disk") await wipe(node);
    if (step === "renew") await start(node);
    else members().mark(node, "joining");
  }

  /** One attempt. Throws unless the change is acknowledged and the members list it. */
  async #change(change: MemberChange, group: number, timeoutMs: number): Promise<ObservedNode> {
    const members = this.options.members();
    const ready = (await this.#reports(group)).filter(({ node }) => !this.stopsNodes || node !== change.node);
    const through = ready[this.#asked++ % ready.length]?.node;
    if (through === undefined) throw new Error(`no node of group ${group} is ready`);
    if (this.stopsNodes && change.how === "remove") members.mark(change.node, "leaving");
    await members.change(change, through, timeoutMs).catch((error: unknown) => {
      throw new Error(`through ${through}: ${messageOf(error)}`);
    });
    const lists = (await this.#reports(group)).map(async (one) => ({
      ...one,
      members: (await members.list(one.node).catch(() => [])) ?? one.members,
    }));
    // After a wipe, a group may have added the disk that it remembers. Then this must be repeated.
    const observation = observeChange(change, await Promise.all(lists));
    if (!observation.confirmed)
      throw new Error(`acknowledged, but the nodes list ${JSON.stringify(observation.evidence.extra)}`);
    if (change.how === "add") members.mark(change.node, "member");
    return observation;
  }

  async #reports(group: number): Promise<readonly Report[]> {
    return (await this.options.statuses()).flatMap(({ node, ready, groups }) =>
      groups.filter((one) => ready && one.group === group).map(({ epoch, members }) => ({ node, epoch, members })),
    );
  }
}

/** The members as one node knows them. */
export interface Report {
  readonly node: NodeName;
  readonly epoch?: number | undefined;
  readonly members: readonly NodeName[];
}

/**
 * Confirms that a list of members has the change, and that a majority of them report this list. An added
 * node must be among them. If the system has epochs, only the newest counts.
 */
export function observeChange({ how, node }: MemberChange, reports: readonly Report[]): ObservedNode {
  const newest = Math.max(...reports.map(({ epoch = 0 }) => epoch));
  const current = reports.filter(({ epoch = 0 }) => epoch === newest);
  for (const { epoch, members } of current) {
    const reporters = current
      .filter((one) => members.includes(one.node) && one.members.toSorted().join() === members.toSorted().join())
      .map((one) => one.node);
    const isChanged = how === "add" ? reporters.includes(node) : !members.includes(node);
    if (isChanged && 2 * reporters.length > members.length)
      return seenAtNode(true, {
        extra: { ...(epoch === undefined ? {} : { epoch }), members, reported_by: reporters },
      });
  }
  return seenAtNode(false, { extra: Object.fromEntries(current.map((one) => [one.node, one.members])) });
}
