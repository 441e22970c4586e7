// Reports the start and the exit of each main container of a node, and finds out who has caused the exit.
// cluster/crashes.ts then judges those for which nobody has asked.
import type { V1Pod } from "@kubernetes/client-node";
import type { ClusterEvent, ExitStatus, LogFollower, NodeName, StreamedLog } from "../../../cluster/index.js";
import type { Agent } from "../agent/agents.js";
import { waitFor } from "../wait-for.js";
import type { PodLogs } from "./logs.js";
import { endsOf, exitStatusOf, graceSOf, hasEnded, isTerminating, machineOf, mainStatusOf } from "./pod-facts.js";
import { nameOf, uidOf, type ContainerEnd } from "./pod-facts.js";
import { failuresBetween, hasKillingProbe, looksLikeStop, stopWithinMs } from "./probes.js";
import type { ProbeEvents, ProbeFailures } from "./probes.js";

export interface LivesOptions {
  readonly node: NodeName;
  readonly follower: LogFollower;
  readonly logs: Pick<PodLogs, "follow">;
  readonly probeEvents: ProbeEvents;
  readonly probeFailuresOf: (pod: V1Pod) => Promise<ProbeFailures | null>;
  /** The time since the end of the last fault: 0 during one, and Infinity before the first. */
  readonly msSinceFault: () => number;
  /** Gathers further evidence before an exit is reported for which nobody has asked. */
  readonly beforeJudging?: () => Promise<void>;
  readonly emit: (event: ClusterEvent) => void;
}

/** One container of the node, from its start to its exit. */
export interface Life {
  readonly containerId: string;
  readonly agent: Agent;
  /** The container's pod, as it was last seen. */
  pod: V1Pod;
  /** How Minos has asked the container to end: with SIGKILL, or with the stop signal or the removal of its pod. */
  request: "kill" | "stop" | null;
  wasReady: boolean;
  /** The kubelet's counters when the life began. Null if they are unknown, or if the pod has no probe that kills. */
  readonly failuresAtStart: Promise<ProbeFailures | null>;
  exit: ExitStatus | null;
}

/**
 * - `probe` means that the kubelet has announced the stop, and `failed-probe` that it has only told of failed probes.
 * - `unproven` means that a fault may have made a probe fail, while the kubelet neither confirms nor denies that.
 * - `unseen` means that the kubelet has restarted the container so often that it no longer tells this end.
 */
type Cause = "minos" | "controller" | "probe" | "failed-probe" | "unproven" | "unseen" | "itself";

/** Events and statuses come through different watches, so an event may be this much later than the exit. */
const lateEventMs = 500;

export class Lives {
  /** The life that goes on, or else the last one. */
  latest: Life | null = null;

  constructor(
    private readonly options: LivesOptions,
    private readonly log: StreamedLog,
  ) {}

  /** The life whose exit has not been reported yet, if there is one. */
  get current(): Life | null {
    return this.latest?.exit === null ? this.latest : null;
  }

  async begin(pod: V1Pod, containerId: string, agent: Agent): Promise<Life> {
    const { node, follower, logs, emit } = this.options;
    // Before the first life, this drops the lines of the boot, which must not be taken for the cause of a later exit.
    await follower.beginLife();
    if (this.latest !== null && uidOf(this.latest.pod) !== uidOf(pod))
      this.log.note(`minos: ${node} is now the new pod ${nameOf(pod)} on ${machineOf(pod)}, at ${pod.status?.podIP}`);

    const failuresAtStart = hasKillingProbe(pod) ? this.options.probeFailuresOf(pod) : Promise.resolve(null);
    const life: Life = { containerId, agent, pod, request: null, wasReady: false, failuresAtStart, exit: null };
    this.latest = life;
    emit({ type: "started", node, pid: null, incarnation: containerId.slice(0, 12) });
    await logs.follow(pod, containerId, { into: this.log });
    return life;
  }

  /** Call this when the container has ended. `isPodGone` says that its pod is no longer the node's. */
  async end(life: Life, isPodGone: boolean): Promise<void> {
    const { node, follower, logs, emit } = this.options;
    const { pod, containerId, request } = life;
    const end = endsOf(mainStatusOf(pod)).find(({ id }) => id === containerId);
    const status =
      end === undefined ? { code: null, signal: request === "kill" ? "SIGKILL" : null } : exitStatusOf(end);
    life.exit = status;

    if (request !== "kill") await logs.follow(pod, containerId, { into: this.log });
    const cause = await this.#causeOf(life, end, isPodGone);
    const expected = cause !== "itself";
    if (!expected) await this.options.beforeJudging?.();
    if (expected && !follower.isEndRequested) follower.expectEnd();

    // A pod that has ended for good was evicted by its kubelet, for example because the machine's disk is full.
    const stoppedFromOutside = !expected && hasEnded(pod) && pod.status?.reason !== undefined ? "signal" : undefined;
    const outside = end?.reason === "OOMKilled" ? "out-of-memory" : stoppedFromOutside;
    const byController = (cause === "controller" || cause === "probe") && { byController: true as const };
    await follower.endLife(status, (findings) =>
      emit({ type: "exited", node, ...status, expected, outside, ...byController, ...findings }),
    );
    this.#explain(life, cause);
  }

  async #causeOf(life: Life, end: ContainerEnd | undefined, isPodGone: boolean): Promise<Cause> {
    const { probeEvents, probeFailuresOf, msSinceFault } = this.options;
    const { pod, request, wasReady } = life;
    if (request !== null) return "minos";
    if (isTerminating(pod)) return "controller";
    if (end === undefined) return isPodGone ? "controller" : "unseen";
    if (hasEnded(pod) || end.reason === "OOMKilled") return "itself";
    if (!hasKillingProbe(pod)) return probeEvents.announcesStop(pod, end.id) ? "controller" : "itself";

    if (await waitFor(() => probeEvents.announcesStop(pod, end.id), lateEventMs)) return "probe";

    if (!looksLikeStop(pod, end)) return "itself";
    if (probeEvents.showsFailedProbe(pod, end, wasReady)) return "failed-probe";

    const [before, after] = await Promise.all([life.failuresAtStart, probeFailuresOf(pod)]);
    const failures = before === null || after === null ? null : failuresBetween(pod, before, after, wasReady);
    if (failures === "enough") return "failed-probe";
    return failures !== "none" && msSinceFault() < stopWithinMs ? "unproven" : "itself";
  }

  /** Tells what the user should know about an exit that counts as expected. */
  #explain({ pod, request, exit }: Life, cause: Cause): void {
    const { node, msSinceFault, emit } = this.options;
    if (cause === "unseen")
      emit({ type: "error", detail: `${node} may have crashed: Kubernetes did not report how its container ended` });
    if (cause === "unproven") {
      const why = "its kubelet gave no evidence that a failed probe has stopped it";
      const advice = "Minos reads that evidence with the right to get nodes/proxy";
      emit({ type: "error", detail: `${node} may have crashed: ${why}. ${advice}` });
    }

    if ((cause === "probe" || cause === "failed-probe") && msSinceFault() >= stopWithinMs)
      emit({ type: "error", detail: `${node} ended after a failed probe, although no fault was on` });
    else if (cause === "failed-probe")
      emit({ type: "notice", detail: `the exit of ${node} is no crash, because its probe had failed` });

    const { terminationGracePeriodSeconds: fullGraceS = 0 } = pod.spec ?? {};
    if (request === "stop" && exit?.signal === "SIGKILL" && fullGraceS > graceSOf(pod)) {
      const detail = `${node} was killed while it stopped: Minos grants ${graceSOf(pod)} s of its grace period of ${fullGraceS} s`;
      emit({ type: "notice", detail });
    }
  }
}
