// Follows the history, and knows what the faults so far have left behind. The checks need that for two reasons: they
// must not accuse a node of what a fault has done to it, and they look hardest after a restart.
import { isNodeExcused, recordedExcuses } from "../../../checker/index.js";
import type { GroupLayout, NodeName, System } from "../../../cluster/index.js";
import type { Excuse, FaultEvent, HistoryEvent } from "../../../history/index.js";
import { faultOf, faultOfKind, tiersOf } from "../../../nemesis/index.js";
import { excusesOfNodes } from "../../excuses.js";

/** What has happened to the nodes in some period. */
export interface NodeChanges {
  /** The nodes that have started. */
  readonly started: Set<string>;
  /** Whether all replicas of some data were down at once, so that it now comes from their disks. */
  wasGroupDown: boolean;
  hasNewLeader: boolean;
}

const noChanges = (): NodeChanges => ({ started: new Set(), wasGroupDown: false, hasNewLeader: false });

const mayChangeExcuses = (event: HistoryEvent): boolean =>
  event.type === "fault" ||
  (event.type === "node" && event.what === "started") ||
  (event.type === "runner" && event.what === "excuse");

export class Aftermath {
  /** The faults that were requested, and have not been seen to end. */
  readonly #openFaults = new Set<number>();
  readonly #down = new Set<string>();
  /** The events from which the excuses follow. */
  readonly #events: HistoryEvent[] = [];
  /** Null if an event has come since the excuses were worked out. */
  #excuses: readonly Excuse[] | null = null;
  /** The version of each node that an upgrade has replaced. */
  readonly #versions = new Map<string, string>();
  #changes = noChanges();
  /** How often all replicas of some data were down at once. */
  groupRestartCount = 0;

  constructor(
    private readonly groups: () => readonly GroupLayout[],
    private readonly services: System["services"],
    /** A simulated node must store again as soon as its disk has room. */
    private readonly isVirtual = false,
  ) {}

  see(event: HistoryEvent): void {
    if (mayChangeExcuses(event)) {
      this.#events.push(event);
      this.#excuses = null;
    }
    if (event.type === "fault") this.#seeFault(event);
    if (event.type !== "node") return;

    if (event.what === "leader-change") this.#changes.hasNewLeader = true;
    if (event.what === "started") {
      this.#down.delete(event.node);
      this.#changes.started.add(event.node);
    }
    if (event.what === "exited") {
      this.#down.add(event.node);
      if (!this.areAllReplicas((node) => this.#down.has(node))) return;

      this.#changes.wasGroupDown = true;
      this.groupRestartCount += 1;
    }
  }

  /** Whether the test holds for all members of some group, or for all of its members that run the same service. */
  areAllReplicas(test: (node: string) => boolean): boolean {
    const tiers = this.groups().flatMap((layout) => tiersOf(layout, this.services));
    return tiers.some(({ members }) => members.every(test));
  }

  #seeFault(event: FaultEvent): void {
    const { fault, stage, targets } = event;
    if (stage === "requested") this.#openFaults.add(fault);
    if (stage === "confirmed-off" || stage === "void") this.#openFaults.delete(fault);

    // While a change of members lasts over later trials, the changed group is a healthy one.
    const isLasting = "for_trials" in faultOf(event);
    if (isLasting && stage === "confirmed-on") this.#openFaults.delete(fault);
    if (isLasting && stage === "heal-requested") this.#openFaults.add(fault);

    const upgrade = faultOfKind(event, "upgrade-node");
    if (upgrade !== undefined) for (const node of targets) this.#versions.set(node, upgrade.to);
  }

  /** The excuses of single nodes so far, and those that monitors have recorded. The judge gets the same ones. */
  get excuses(): readonly Excuse[] {
    this.#excuses ??= [...excusesOfNodes(this.#events, this.isVirtual), ...recordedExcuses(this.#events)];
    return this.#excuses;
  }

  /**
   * Whether every fault so far was seen to end. Otherwise a node may still be slow, cut off or outside of its group.
   */
  get isHealed(): boolean {
    return this.#openFaults.size === 0;
  }

  /** Whether the members of some group run different versions, in the middle of an upgrade. */
  get hasMixedVersions(): boolean {
    return this.groups().some(({ members }) => new Set(members.map((node) => this.#versions.get(node))).size > 1);
  }

  /** The groups with only the members that run on intact files. */
  readonly intactGroups = (): readonly GroupLayout[] =>
    withMembers(this.groups(), (node) => !this.#down.has(node) && !isNodeExcused(this.excuses, node, "wrong-data"));

  /** The groups with only the members that must keep up with the others. */
  readonly groupsThatMustCatchUp = (): readonly GroupLayout[] =>
    withMembers(this.intactGroups(), (node) => !isNodeExcused(this.excuses, node, "recovery"));

  /**
   * The servers that must answer their clients now. A server that is none of the cluster's `nodes`, such as a proxy, may
   * stand in front of any node, and so must answer only while all nodes must.
   */
  serversThatMustServe(servers: readonly NodeName[], nodes: readonly NodeName[]): readonly NodeName[] {
    const fit = new Set(this.groupsThatMustCatchUp().flatMap(({ members }) => members));
    const areAllFit = nodes.every((node) => fit.has(node));
    return servers.filter((server) => areAllFit || fit.has(server));
  }

  /** Returns what has happened since the last call. */
  takeChanges(): NodeChanges {
    const changes = this.#changes;
    this.#changes = noChanges();
    return changes;
  }
}

const withMembers = (groups: readonly GroupLayout[], isKept: (node: string) => boolean): readonly GroupLayout[] =>
  groups.map(({ group, members }) => ({ group, members: members.filter(isKept) }));
