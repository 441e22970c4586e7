// The one rule for what a fault has tested: it took effect, on a node that did the work, after an acknowledged
// write, and a later read could have shown the damage. Every kind of fault passes through here.
import {
  runnerEvents,
  type FaultEvidence,
  type FileChange,
  type History,
  type HistoryEvent,
  type JsonValue,
  type Operation,
} from "../../../history/index.js";
import { getOrCreate, type FaultSpan } from "../../../checker/index.js";
import type { GroupLayout, StatusSample, System } from "../../../cluster/index.js";
import { faultOfKind, type BuiltInFault, type TestedByFault } from "../../../nemesis/index.js";
import { entriesOfFaults } from "./entries.js";
import { hasWrites, type Functions } from "../../../workloads/index.js";
import { Operations } from "./operations.js";

export interface WitnessInput {
  /** The crash points that any node has come to. */
  readonly observedPoints?: readonly string[] | undefined;
  readonly history: History;
  readonly system: Pick<System, "services" | "servers" | "routesTo" | "clientsRoute" | "groupOfKey">;
  readonly workload: Functions;
  readonly groups: readonly GroupLayout[];
  /** The faults that took effect, once for each kind that they count as. */
  readonly faults: readonly FaultSpan[];
  /** The statuses since the load began. */
  readonly samples: readonly Pick<StatusSample, "time_ns" | "node" | "status">[];
  /** A node in virtual time has no file beside its disk. */
  readonly isVirtual: boolean;
}

/** Why a fault is no witness. `testedNothing`: the record shows that it has tested nothing at all. */
interface Miss {
  readonly why: string;
  readonly testedNothing?: true;
}

/** The acknowledged write before a fault, if the workload has writes, and the read that could have shown the damage. */
export type Proof = { readonly write: Operation | null; readonly read: Operation };

/** The nodes that a fault has hit, or between which it has hit a link. */
export const nodesOf = ({ targets }: FaultSpan): readonly string[] => [
  ...new Set(targets.flatMap((target) => target.split(">"))),
];

/** Linux may write older data to the disk by itself: ext4 commits its journal this often. */
const maxUnsyncedNs = 5e9;

/** The changes of files that come from the error of a file call, and not from a power cut. */
const callErrors: readonly FileChange["what"][] = ["sync-failed", "write-failed", "short"];

const isDuring = ({ requested, confirmedOff }: FaultSpan, timeNs: number): boolean =>
  timeNs >= (requested ?? 0) && timeNs <= (confirmedOff ?? Infinity);

const testedNothing = (why: string): Miss => ({ why, testedNothing: true });

/** A node without a service of its own is like all others. */
export const serviceOf = ({ services }: WitnessInput["system"], node: string): string => services?.[node] ?? "";

export class Witnesses {
  readonly #operations: Operations;
  readonly #events: readonly HistoryEvent[];
  /** The links that carried bytes during the load. Null if the cluster has not counted them. */
  readonly #usedLinks: readonly string[] | null;
  readonly #hasAnswered = new Map<string, boolean>();

  constructor(private readonly input: WitnessInput) {
    this.#operations = new Operations(input.history, input.workload);
    this.#events = input.history.others;
    this.#usedLinks = runnerEvents(this.#events, "used-links").at(-1)?.detail.links ?? null;
  }

  /** What this fault shows at this node: of one entry, or without `id` of anything. */
  find(fault: FaultSpan, node: string, id?: TestedByFault): Proof | Miss {
    const { workload, system, groups } = this.input;
    const { hitNs, backNs } = this.#timesOf(fault);
    const write = hasWrites(workload) ? this.#operations.lastWrite(hitNs) : null;
    if (write === undefined) {
      const why = "it came before the first acknowledged write";
      // A fault that leaves its nodes running still meets the writes of its time.
      const hasStopped = this.#hasNodeEvent(node, "exited", fault);
      return hasStopped || this.#operations.lastWrite(backNs) === undefined ? testedNothing(why) : { why };
    }
    const read = this.#operations.firstRead(fault.confirmedOn ?? hitNs);
    if (read === undefined) return testedNothing("no read was answered after it");
    const miss = this.#whyIdle(fault, node) ?? this.#whyNoEffect(fault, node, id);
    if (miss !== null) return miss;
    if (id === undefined || entriesOfFaults[id].isLoss !== true) return { write, read };
    const isCut = id === "missing-fsyncs" || id === "unsynced-names";
    // An error cannot take what was stored before its fault.
    const isError = id === "failed-writes" || id === "failed-syncs";
    const sinceNs = isCut ? this.#unsyncedSinceNs(fault, node) : isError ? (fault.requested ?? 0) : 0;
    const mayBeCached = isCut || isError || id === "recovery-from-disk";
    const needsNode = mayBeCached ? this.#operations.keysThatNeedNodes(fault.confirmedOn ?? hitNs, backNs) : () => true;
    const own = groups.find(({ members }) => members.some((member) => member === node))?.group;
    const counts = (key: JsonValue): boolean =>
      needsNode(key) && (own === undefined || groups.length === 1 || system.groupOfKey(key, groups) === own);
    const why = `each value that it could have lost was overwritten first, never read, or also kept outside of ${node}`;
    return this.#operations.readThatShowsLoss(sinceNs, fault.requested ?? hitNs, backNs, counts) ?? { why };
  }

  /** The points of syncs, or of all other changes of files, at which no node has had the error of this entry and time to live on. */
  pointsWithoutError(id: TestedByFault): readonly string[] {
    const { faults, observedPoints = [] } = this.input;
    const isSync = id === "failed-syncs";
    if (!isSync && id !== "failed-writes") return [];
    const lived = faults.filter((fault) => (this.#asKind(fault, "crash-point")?.live_ms ?? 0) > 0);
    const isTried = (point: string): boolean => {
      const there = lived.filter((fault) => this.#asKind(fault, "crash-point")?.point === point);
      if (isSync) return there.some((fault) => this.#asKind(fault, "crash-point")?.power_cut === true);
      if (!point.startsWith("write ")) return there.length > 0;
      // Many libraries hide a short write from their caller, so it does not stand for a failed one, nor that for it.
      const errors = there.flatMap((fault) => fault.targets.flatMap((node) => this.#errorsOf(fault, node)));
      return errors.includes("short") && errors.includes("write-failed");
    };
    const ofFiles = observedPoints.filter((point) => !point.startsWith("log "));
    return ofFiles.filter((point) => point.startsWith("sync ") === isSync && !isTried(point));
  }

  /** How the fault's error has kept bytes from the node's files. */
  #errorsOf(fault: FaultSpan, node: string) {
    const files = this.#evidence(fault, "confirmed-on").nodes?.[node]?.files ?? [];
    return files.map(({ what }) => what).filter((what) => callErrors.includes(what));
  }

  /** Why the node, its links or its disk took no part in the work. */
  #whyIdle(fault: FaultSpan, node: string): Miss | null {
    const { history, system, groups } = this.input;
    const used = this.#usedLinks;
    const links = fault.targets.filter((target) => target.includes(">") && target.split(">").includes(node));
    if (links.length > 0) {
      // Some workloads of programs need no messages, and their faults show just that.
      if (runnerEvents(history.others, "message-counts").at(-1)?.detail.sent === 0)
        return { why: "the nodes sent each other nothing" };
      const isUsed = links.some((link) => used?.includes(link) ?? true);
      return isUsed ? null : testedNothing(`the links of ${node} that it hit carried nothing during the load`);
    }
    const cut = nodesOf(fault).filter((one) => this.#diskOf(fault, one) !== undefined);
    const unused = cut.filter((one) => this.#diskOf(fault, one)?.isWritten === false);
    // The nodes that are killed around a power cut only serve that cut.
    if (unused.includes(node) || (cut.length > 0 && unused.length === cut.length))
      return testedNothing(
        `${unused.join(", ")} had written nothing to the disk that lost its power while clients wrote`,
      );
    if (system.services === undefined || cut.includes(node) || this.#answered(node)) return null;
    if (used?.some((link) => link.split(">").includes(node)) === true) return null;
    const { hitNs, backNs } = this.#timesOf(fault);
    if (nodesOf(fault).length === 1 && this.#operations.hasUnanswered(hitNs, backNs)) return null;
    const nodes = groups.flatMap(({ members }) => members);
    const { servers = nodes, clientsRoute = false } = system;
    // Nothing counts what a node gets from clients that route, or from a server that is no node.
    const mayBeAsked = servers.some((server) => (clientsRoute && server === node) || !nodes.includes(server));
    return mayBeAsked || (used === null && nodes.length > 1)
      ? { why: `nothing shows that ${node} took part in the work` }
      : testedNothing(`${node} answered no client, and exchanged nothing with another node`);
  }

  /** Why the node has not met the fault in the way that this entry needs. */
  #whyNoEffect(fault: FaultSpan, node: string, id: TestedByFault | undefined): Miss | null {
    if (id === "crash-points") {
      const point = this.#evidence(fault, "confirmed-on").nodes?.[node]?.crash_point ?? null;
      return point === null ? { why: `${node} did not reach its crash point` } : null;
    }
    if (id === "failed-writes" || id === "failed-syncs") {
      if (!this.#errorsOf(fault, node).some((what) => (what === "sync-failed") === (id === "failed-syncs")))
        return { why: `no such error kept bytes from a file of ${node}` };
      if ((this.#asKind(fault, "crash-point")?.live_ms ?? 0) === 0) return { why: "it has no live_ms" };
      return this.#whyHidden(node, fault.targets);
    }
    if (id === "paused-leaders") {
      const leadersIn = (sample?: WitnessInput["samples"][number]) =>
        sample?.status?.groups.flatMap(({ leader }) => leader ?? []) ?? [];
      const naming = this.input.samples.filter((one) => leadersIn(one).length > 0);
      const last = naming.findLast((one) => one.node === node && one.time_ns <= (fault.confirmedOn ?? 0));
      return naming.length === 0 || leadersIn(last).some((one) => one === node)
        ? null
        : { why: `${node} was no leader` };
    }
    if (id === "damaged-disks") {
      const hasRefused = this.#evidence(fault, "confirmed-off").nodes?.[node]?.refused_damage === true;
      const isLost = this.#hasNodeEvent(node, "refused", { ...fault, confirmedOff: null });
      return hasRefused || isLost ? null : { why: `nothing shows that ${node} read the damaged bytes` };
    }
    if (id === "full-disks") {
      const { history } = this.input;
      const { hitNs, backNs } = this.#timesOf(fault);
      const hasFailed = this.#operations.hasUnanswered(hitNs, backNs, (at) => (history.node(at) ?? node) === node);
      const hasEnded = this.#hasNodeEvent(node, "exited", fault);
      return hasFailed || hasEnded ? null : testedNothing(`nothing shows that a write of ${node} found its disk full`);
    }
    if (id === "recovery-from-disk") return this.#whyHidden(node, fault.targets);
    if (id === "torn-writes")
      return this.#diskOf(fault, node)?.isTorn === true ? null : { why: `${node} read no file that the cut had torn` };
    if (id !== "missing-fsyncs" && id !== "unsynced-names") return null;
    if (id === "unsynced-names" && this.#diskOf(fault, node)?.hadNewNames !== true)
      return { why: `${node} made no new name in the time before the cut` };
    if (this.#asCut(fault)?.unsynced === "tear") return { why: "a cut that tears may keep unsynced writes" };
    if ((this.#asKind(fault, "power-cut")?.hang_ms ?? 0) > 0) return { why: "a disk that hangs is synced first" };
    if (!this.input.isVirtual && this.#diskOf(fault, node)?.isReadBack !== true)
      return { why: `nothing shows that ${node} keeps its data on a disk that lost its power` };
    const cut = fault.targets.filter((one) => this.#diskOf(fault, one)?.isReadBack !== false);
    return this.#whyHidden(node, cut);
  }

  /** A node that has lost data gets it back from its replicas, unless most of them were hit too. */
  #whyHidden(node: string, hit: readonly string[]): Miss | null {
    const { system, groups } = this.input;
    const members = groups.find((one) => one.members.some((name) => name === node))?.members ?? [];
    // Those of `routesTo` run one program, also if they start differently or get no faults.
    const alike = groups.length === 1 && system.routesTo?.some((one) => one === node) === true ? system.routesTo : [];
    const copies = [
      ...new Set([...members.filter((one) => serviceOf(system, one) === serviceOf(system, node)), ...alike]),
    ];
    const intact = copies.filter((one) => !hit.includes(one));
    return 2 * intact.length < copies.length
      ? null
      : { why: `${intact.join(", ")} lost nothing, and may hide the loss` };
  }

  /** A write that was called earlier may be safe for other reasons: from an earlier life, or on a replica that was killed to miss it. */
  #unsyncedSinceNs(fault: FaultSpan, node: string): number {
    // A disk is synced when the watch of its names begins.
    const leavesPeersBehind = (this.#asCut(fault)?.behind_ms ?? 0) > 0;
    const isOfFault = leavesPeersBehind || this.#asKind(fault, "unsynced-names") !== undefined;
    const behindNs = isOfFault ? (fault.requested ?? 0) : 0;
    return Math.max(this.#readyNs(fault, node), this.#timesOf(fault).hitNs - maxUnsyncedNs, behindNs);
  }

  /**
   * Whether the disk that the node lost in this fault had changed during the load, and whether the node read that again.
   * A lock file changes only at the start, and a text log is never read. Undefined: no disk is known to have lost its power.
   */
  #diskOf(fault: FaultSpan, node: string) {
    const record = runnerEvents(this.#events, "power-cuts").find(({ detail }) => detail.node === node);
    if (record === undefined) return undefined;
    const timeOf = (msAgo: number | null): number => record.time - (msAgo ?? Infinity) * 1e6;
    // A node with several volumes has one entry for each.
    const cuts = record.detail.cuts.filter((cut) => isDuring(fault, timeOf(cut.cut_ms_ago)));
    if (cuts.length === 0) return undefined;
    // Without a write since its start, a node has had nothing to store.
    const first = this.#operations.firstWrite(this.#readyNs(fault, node), this.#timesOf(fault).hitNs);
    const isOfLoad = (msAgo: number | null): boolean => timeOf(msAgo) > (first?.callNs ?? -Infinity);
    return {
      isWritten: cuts.some((cut) => isOfLoad(cut.written_ms_ago)),
      isReadBack: cuts.some((cut) => isOfLoad(cut.read_back_ms_ago)),
      isTorn: cuts.some((cut) => isOfLoad(cut.torn_read_back_ms_ago)),
      hadNewNames: cuts.some((cut) => cut.had_new_names),
    };
  }

  /** When the node was last seen to be back from an earlier fault, or else when it started. */
  #readyNs(fault: FaultSpan, node: string): number {
    const starts = this.#events.flatMap((one) =>
      one.type === "node" && one.what === "started" && one.node === node ? one.time : [],
    );
    const ends = this.input.faults.flatMap(({ targets, confirmedOff }) =>
      targets.includes(node) ? (confirmedOff ?? []) : [],
    );
    const startNs = starts.findLast((timeNs) => timeNs <= (fault.confirmedOn ?? 0));
    if (startNs === undefined) return 0;
    return ends.find((timeNs) => timeNs >= startNs && timeNs <= (fault.requested ?? 0)) ?? startNs;
  }

  /** A fault at a crash point waits for it, so the node serves until the confirmation. */
  #timesOf(fault: FaultSpan) {
    const confirmedNs = fault.confirmedOn ?? 0;
    const nodes = Object.values(this.#evidence(fault, "confirmed-on").nodes ?? {});
    const waits = nodes.some((node) => node.crash_point !== undefined);
    return {
      hitNs: waits ? confirmedNs : (fault.requested ?? confirmedNs),
      backNs: fault.healRequested ?? confirmedNs,
    };
  }

  #hasNodeEvent(node: string, what: "exited" | "refused", fault: FaultSpan): boolean {
    return this.#events.some(
      (one) => one.type === "node" && one.node === node && one.what === what && isDuring(fault, one.time),
    );
  }

  #answered(node: string): boolean {
    const { history } = this.input;
    const isOwn = (index: number): boolean => history.node(index) === node && history.outcome(index) === "ok";
    return getOrCreate(this.#hasAnswered, node, () => history.where(isOwn).next().done !== true);
  }

  /** What was seen at this stage of the fault. The evidence is empty if the fault never came that far. */
  #evidence({ fault }: FaultSpan, stage: "confirmed-on" | "confirmed-off"): FaultEvidence {
    const event = this.#events.find((one) => one.type === "fault" && one.fault === fault && one.stage === stage);
    return event?.type === "fault" ? event.evidence : {};
  }

  /** The fault's fields, if it is of this kind. Its last event has what the fault chose while it ran. */
  #asKind<Kind extends BuiltInFault["kind"]>({ fault }: FaultSpan, kind: Kind) {
    const event = this.#events.findLast((one) => one.type === "fault" && one.fault === fault);
    return event?.type === "fault" ? faultOfKind(event, kind) : undefined;
  }

  /** The fields that a power cut has, whether it comes at once or at a crash point. */
  #asCut(fault: FaultSpan) {
    return this.#asKind(fault, "power-cut") ?? this.#asKind(fault, "crash-point");
  }
}
