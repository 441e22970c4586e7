// The looks of a run of trials. Most damage heals: the next write replaces a lost one, a snapshot repairs a wrong
// replica, and a stuck follower catches up once the load has ended. So a run that looked only at its end would call many
// broken systems valid, and could not tell which trial has done the damage.
//
//   after a disk error  let the next writes go to new keys                                      ../written-once.ts
//   after each fault    read the keys that were written once, and read some of them again      rereads.ts
//   after each trial    wait until all replicas have caught up, while the load runs            catch-up-look.ts
//                       then let the load rest, and compare the replicas                       digest-looks.ts
//
// A violation that a look sees ends the run like one that the check of the growing history sees.
import { bootsPerRestart, violationOfLaggingReplica, type Checker } from "../../../checker/index.js";
import type { Cluster, GroupLayout, NodeName } from "../../../cluster/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { nodesRestartedBy, type Fault } from "../../../nemesis/index.js";
import type { StatusWatch } from "../status-watch.js";
import { sweepAfterGroupRestart, sweepInTrial, type UntilSwept, type WrittenOnce } from "../written-once.js";
import { Aftermath } from "./aftermath.js";
import { CatchUpLook } from "./catch-up-look.js";
import { DigestLooks, type DigestLooksOptions } from "./digest-looks.js";
import { Rereads } from "./rereads.js";

export interface LooksOptions extends Omit<DigestLooksOptions, "groups"> {
  readonly cluster: DigestLooksOptions["cluster"] & Pick<Cluster, "status">;
  readonly watch: Pick<StatusWatch, "groups" | "statusOf">;
  /** How long the first boot of the cluster took. */
  readonly bootMs: number;
  readonly writtenOnce: Pick<WrittenOnce, "keys" | "beginSweep" | "writeAfterDiskError"> | undefined;
}

const statusTimeoutMs = 2_000;

export class Looks {
  readonly #aftermath: Aftermath;
  readonly #rereads = new Rereads();
  readonly #catchUp: CatchUpLook;
  readonly #digests: DigestLooks;
  /** Whether a whole group has restarted since the last trial ended. */
  #hasGroupRestarted = false;

  constructor(private readonly options: LooksOptions) {
    const { plan, system, cluster, runtime, watch, bootMs } = options;
    this.#aftermath = new Aftermath(watch.groups, system.services);
    this.#digests = new DigestLooks({ ...options, groups: this.#aftermath.intactGroups });
    this.#catchUp = new CatchUpLook({
      runtime,
      askStatus: (node) => cluster.status(node, AbortSignal.timeout(statusTimeoutMs)).catch(() => null),
      // A node may say that it is ready while it still loads its data, so it gets as long as a slow start does.
      boundMs: Math.max(plan.recovery_bound_ms, bootsPerRestart * bootMs),
    });
  }

  /** Whether the reads that follow a restart must wait. In some systems a read is a write, and moves the position. */
  get holdsSweep(): boolean {
    return this.#digests.awaitsRestart;
  }

  /** Reports what the comparisons of replicas have found. A replica that lags is an event of the history. */
  get checker(): Checker | undefined {
    return this.#digests.checker;
  }

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    this.#aftermath.see(event);
    if (event.type === "phase" && event.phase === "heal") this.#digests.forgetRestart();
  }

  /** Call this when the clients rest before a fault. If it restarts all replicas, they rest on until `afterFault`. */
  async beforeIdleFault(fault: Fault, signal: AbortSignal): Promise<void> {
    const stopped = nodesRestartedBy(fault);
    if (this.#aftermath.areAllReplicas((node) => stopped.includes(node))) await this.#digests.beforeRestart(signal);
  }

  /** Call this when a fault is over, before the wait for the system. */
  async afterFault(signal: AbortSignal): Promise<void> {
    await this.#digests.afterRestart(signal);
  }

  /**
   * Calls `inject`, which begins or ends an error of a disk. The load rests until the next few writes have gone to new
   * keys, because it would soon overwrite a write that the error has cost.
   */
  async aroundDiskError<T>(inject: () => Promise<T>): Promise<T> {
    const { writtenOnce, pauseLoad } = this.options;
    if (writtenOnce === undefined) return inject();

    const resumeLoad = pauseLoad("workload");
    try {
      return await inject();
    } finally {
      void writtenOnce.writeAfterDiskError().finally(resumeLoad);
    }
  }

  /** Begins to read the keys that were written once, if the run has any. Call this after `afterFault`. */
  beginSweep(): UntilSwept | undefined {
    const { writtenOnce } = this.options;
    const changes = this.#aftermath.takeChanges();
    this.#hasGroupRestarted ||= changes.wasGroupDown;

    const size = changes.wasGroupDown ? sweepAfterGroupRestart : sweepInTrial;
    return writtenOnce?.beginSweep(size, this.#rereads.after(changes, writtenOnce.keys));
  }

  /** Call this when the system has served after the last fault of a trial. */
  async afterTrial(signal: AbortSignal): Promise<void> {
    if (!this.#aftermath.isHealed || this.options.system.guaranteesRecovery === false) return;
    if (!(await this.#untilCaughtUp(signal))) return;

    await this.#digests.compareIfDue(this.#hasGroupRestarted, signal);
    this.#hasGroupRestarted = false;
  }

  /** Records the replicas that do not catch up. Returns false if one is stuck. */
  async #untilCaughtUp(signal: AbortSignal): Promise<boolean> {
    const { watch, recording, onViolation } = this.options;
    // The look asks the nodes for their statuses, which is in vain if their samples have no positions.
    const hasPosition = (node: NodeName, group: number) => watch.statusOf(node, group)?.decidedIndex !== undefined;
    const canLag = ({ group, members }: GroupLayout): boolean =>
      members.length > 1 && members.some((node) => hasPosition(node, group));
    const groups = this.#aftermath.groupsThatMustCatchUp().filter(canLag);

    const lagging = await this.#catchUp.untilCaughtUp(groups, signal);
    for (const detail of lagging) recording.record({ type: "runner", what: "lagging-replica", detail });

    const violations = lagging.map((detail) => violationOfLaggingReplica(detail, recording.nowNs(), watch.groups()));
    const violation = violations.find((candidate) => candidate !== null);
    if (violation !== undefined) onViolation(violation);
    return violation === undefined;
  }
}
