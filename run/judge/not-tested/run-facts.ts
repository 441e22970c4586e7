// Answers questions about a finished run, such as "when did this fault hit?" or "did this node exit during it?". They
// are asked by the rules that decide what the faults of a run have tested (witness.ts and entries.ts).
import type { FaultSpan } from "../../../checker/index.js";
import type { GroupLayout, StatusSample, System } from "../../../cluster/index.js";
import { runnerEvents, type FaultEvidence, type History, type TimeNs } from "../../../history/index.js";
import { faultOfKind, type BuiltInFault } from "../../../nemesis/index.js";
import type { Functions } from "../../../workloads/index.js";
import type { RunRecord } from "../../run-record.js";
import { Operations } from "./operations.js";

/** The parts of a test and of its record that show what its faults have tested. */
export interface WitnessInput {
  readonly history: History;
  readonly system: Pick<System, "services" | "servers" | "routesTo" | "clientsRoute" | "groupOfKey">;
  readonly workload: Functions;
  readonly groups: readonly GroupLayout[];
  /** The faults that took effect, once for each kind that they count as (see `effectiveFaults`). */
  readonly faults: readonly FaultSpan[];
  /** The statuses that the nodes reported since the load began. */
  readonly samples: readonly Pick<StatusSample, "time_ns" | "node" | "status">[];
  /** The crash points that any node has come to, such as "sync wal/#.log". */
  readonly observedPoints?: readonly string[] | undefined;
  /** The crash points that were observed, but at which no fault was injected. */
  readonly untriedPoints?: readonly string[] | undefined;
  /** Whether the run was simulated. A simulated node can keep its data nowhere but on its simulated disk. */
  readonly isVirtual: boolean;
  readonly platform?: RunRecord["platform"];
}

/** The time in which a fault kept its targets from working. */
export interface FaultTimes {
  /** Until this time, the targets certainly worked undisturbed. */
  readonly hitNs: TimeNs;
  /** At this time, the nemesis began to heal the fault. */
  readonly healNs: TimeNs;
}

/** The target of a fault is a node, such as "n1", or one direction of a link, such as "n1>n2". */
export const isLink = (target: string): boolean => target.includes(">");

/** The node itself, or the two ends of a link. */
export const nodesOfTarget = (target: string): readonly string[] => target.split(">");

/** The nodes that a fault has hit, or between which it has hit a link. */
export const nodesOf = ({ targets }: FaultSpan): readonly string[] => [...new Set(targets.flatMap(nodesOfTarget))];

/** Whether the time lies between the request of the fault and its confirmed end. */
export const isDuring = ({ requested, confirmedOff }: FaultSpan, timeNs: TimeNs): boolean =>
  timeNs >= (requested ?? 0) && timeNs <= (confirmedOff ?? Infinity);

/**
 * The service of a node. Nodes of one service run the same program, as the replicas of a compose service do. A system
 * that names no services has only one, whose name is "".
 */
export const serviceOf = ({ services }: WitnessInput["system"], node: string): string => services?.[node] ?? "";

export class RunFacts {
  readonly operations: Operations;
  /** The links that carried bytes during the load, or null if the cluster has not counted them. */
  readonly usedLinks: readonly string[] | null;
  readonly #hasAnsweredByNode = new Map<string, boolean>();

  constructor(readonly input: WitnessInput) {
    this.operations = new Operations(input.history, input.workload);
    this.usedLinks = runnerEvents(input.history.others, "used-links").at(-1)?.detail.links ?? null;
  }

  /**
   * Most faults may hit from their request on. A fault at a crash point first waits for the node to come there, so
   * the node works until the fault is confirmed.
   */
  timesOf(fault: FaultSpan): FaultTimes {
    const confirmedNs = fault.confirmedOn ?? 0;
    const evidenceOfNodes = Object.values(this.evidenceAt(fault, "confirmed-on").nodes ?? {});
    const waitedForCrashPoint = evidenceOfNodes.some((evidence) => evidence.crash_point !== undefined);

    return {
      hitNs: waitedForCrashPoint ? confirmedNs : (fault.requested ?? confirmedNs),
      healNs: fault.healRequested ?? confirmedNs,
    };
  }

  /**
   * The time since which the node's process was ready when this fault hit it. That is the confirmed end of the earlier
   * fault that restarted the node, or else the start of the process. It is 0 if the node has run since the boot.
   */
  readySinceNs(fault: FaultSpan, node: string): TimeNs {
    const { history, faults } = this.input;
    const confirmedNs = fault.confirmedOn ?? 0;
    const start = history.others
      .filter((event) => event.type === "node")
      .findLast((event) => event.what === "started" && event.node === node && event.time <= confirmedNs);
    if (start === undefined) return 0;

    const requestedNs = fault.requested ?? 0;
    for (const { targets, confirmedOff } of faults) {
      if (confirmedOff === null || !targets.includes(node)) continue;
      if (confirmedOff >= start.time && confirmedOff <= requestedNs) return confirmedOff;
    }
    return start.time;
  }

  /** Whether the node exited, or refused to serve, during the fault. */
  hasNodeEvent(node: string, kind: "exited" | "refused", fault: FaultSpan): boolean {
    return this.input.history.others.some(
      (event) => event.type === "node" && event.node === node && event.what === kind && isDuring(fault, event.time),
    );
  }

  /** Whether any operation that a client sent to this node has succeeded. */
  hasAnsweredClient(node: string): boolean {
    const { history } = this.input;
    const isSuccessAtNode = (index: number): boolean => history.node(index) === node && history.outcome(index) === "ok";
    return this.#hasAnsweredByNode.getOrInsertComputed(node, () => history.where(isSuccessAtNode).next().done !== true);
  }

  /** What was seen at this stage of the fault. The evidence is empty if the fault never came that far. */
  evidenceAt({ fault }: FaultSpan, stage: "confirmed-on" | "confirmed-off"): FaultEvidence {
    const events = this.input.history.others;
    const found = events.find((event) => event.type === "fault" && event.fault === fault && event.stage === stage);
    return found?.type === "fault" ? found.evidence : {};
  }

  /**
   * The fields of the fault, such as `live_ms`, or undefined if it is of another kind. They come from its last event,
   * because a fault may choose some of them while it runs.
   */
  specOf<Kind extends BuiltInFault["kind"]>({ fault }: FaultSpan, kind: Kind) {
    const last = this.input.history.others.findLast((event) => event.type === "fault" && event.fault === fault);
    return last?.type === "fault" ? faultOfKind(last, kind) : undefined;
  }
}
