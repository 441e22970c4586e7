// Carries out changes of members, for the nemesis of any cluster and for a swarm.
//
// A change of unknown outcome may still take effect at any time. So none is ever given up: it is
// asked for until it is acknowledged, and only then undone. What a fault owes stays on a list, which
// the final heal works off.
import type { ClientReply, MemberChange, NodeName, NodeStatus } from "../cluster/index.js";
import { messageOf } from "../history/index.js";
import type { Changing } from "./view.js";
import { sightOfAll, type Sight } from "./watcher.js";

export interface MemberChangesOptions {
  /** The statuses of the nodes that answer now. */
  readonly statuses: () => Promise<readonly NodeStatus[]>;
  readonly ask: (change: MemberChange, through: NodeName, timeoutMs: number) => Promise<ClientReply>;
  /** Kills the node if it runs, wipes its disk, and starts it. */
  readonly renew: (node: NodeName) => Promise<void>;
  readonly wait: (ms: number) => Promise<void>;
}

type Step = MemberChange["how"] | "renew";

/** The last step ends the fault. */
const stepsOf: Readonly<Record<Changing["how"], readonly Step[]>> = {
  add: ["add", "remove"],
  remove: ["remove", "add"],
  replace: ["remove", "renew", "add"],
};

interface Owed extends Changing {
  readonly steps: Step[];
}

const retryMs = 50;

/** At first it is short, because the asked node may be cut off. It grows, because all may be slow. */
const timeoutAfter = (failures: number): number => Math.min(4_000, 500 * 2 ** Math.floor(failures / 3));

/** Whether to stop trying for now. */
export type IsLate = () => boolean;

export class MemberChanges {
  readonly #owed = new Map<NodeName, Owed>();
  #asked = 0;

  constructor(private readonly options: MemberChangesOptions) {}

  /** The nodes whose changes are not undone yet. */
  get changing(): ReadonlyMap<NodeName, Changing> {
    return this.#owed;
  }

  /** Makes the change, or goes on with it. If that is not confirmed, the evidence says which step is open, and why. */
  begin({ how, group, nodes }: Changing & { readonly nodes: readonly NodeName[] }, isLate: IsLate): Promise<Sight> {
    for (const node of nodes) if (!this.#owed.has(node)) this.#owed.set(node, { how, group, steps: [...stepsOf[how]] });
    return this.#workOff(nodes, 1, isLate);
  }

  /** Completes the changes of these nodes, and undoes them. */
  end(nodes: readonly NodeName[], isLate: IsLate): Promise<Sight> {
    return this.#workOff(nodes, 0, isLate);
  }

  async #workOff(nodes: readonly NodeName[], leaving: number, isLate: IsLate): Promise<Sight> {
    const sights = nodes.map(async (node) => [node, await this.#workOffNode(node, leaving, isLate)] as const);
    return sightOfAll(await Promise.all(sights));
  }

  async #workOffNode(node: NodeName, leaving: number, isLate: IsLate): Promise<Sight> {
    const owed = this.#owed.get(node);
    let sight: Sight = { confirmed: true, evidence: null };
    if (owed === undefined) return sight;
    let failures = 0;
    for (let [step] = owed.steps; step !== undefined && owed.steps.length > leaving; [step] = owed.steps) {
      try {
        if (step === "renew") await this.options.renew(node);
        else sight = await this.#change({ how: step, node }, owed.group, timeoutAfter(failures));
        owed.steps.shift();
      } catch (error) {
        if (isLate()) return { confirmed: false, evidence: { open_step: step, why: messageOf(error) } };
        failures += 1;
        await this.options.wait(retryMs);
      }
    }
    if (owed.steps.length === 0) this.#owed.delete(node);
    return sight;
  }

  /** One attempt. Throws unless the change is acknowledged and the statuses show it. */
  async #change(change: MemberChange, group: number, timeoutMs: number): Promise<Sight> {
    const { statuses, ask } = this.options;
    const ready = (await statuses()).filter((one) => one.ready && one.groups.some((own) => own.group === group));
    const through = ready[this.#asked++ % ready.length]?.node;
    if (through === undefined) throw new Error(`no node of group ${group} is ready`);
    const { outcome, error } = await ask(change, through, timeoutMs);
    if (outcome !== "ok") throw new Error(`${outcome} through ${through}: ${error ?? "no reason given"}`);
    // After a wipe, a group may have added the disk that it remembers. Then this must be repeated.
    const sight = seeChange(change, group, await statuses());
    if (!sight.confirmed) throw new Error(`acknowledged, but the statuses show ${JSON.stringify(sight.evidence)}`);
    return sight;
  }
}

const viewsOf = (group: number, statuses: readonly NodeStatus[]) =>
  statuses.flatMap(({ node, ready, groups }) =>
    groups.filter((one) => ready && one.group === group).map(({ epoch = 0, members }) => ({ node, epoch, members })),
  );

/** The greatest epoch that a node reports; -1 if none answers. */
export const newestEpoch = (group: number, statuses: readonly NodeStatus[]): number =>
  Math.max(-1, ...viewsOf(group, statuses).map(({ epoch }) => epoch));

/**
 * Confirms that the newest epoch has the change, and that a majority of its members report it. An
 * added node must be among them. The epoch must be greater than `afterEpoch`.
 */
export function seeChange(
  { how, node }: MemberChange,
  group: number,
  statuses: readonly NodeStatus[],
  afterEpoch = -1,
): Sight {
  const epoch = newestEpoch(group, statuses);
  const views = viewsOf(group, statuses).filter((view) => view.epoch === epoch);
  const members = views[0]?.members ?? [];
  const reporters = views.map((view) => view.node).filter((one) => members.includes(one));
  const isChanged = how === "add" ? reporters.includes(node) : !members.includes(node);
  return {
    confirmed: isChanged && epoch > afterEpoch && 2 * reporters.length > members.length,
    evidence: { epoch, members, reported_by: reporters },
  };
}
