// Spares containers the kubelet's growing delay before a restart. ../agent/program/runtime.ts explains how.
import type { V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import type { ClusterEvent } from "../../../cluster/index.js";
import { messageOf } from "../../../common/index.js";
import type { Agents } from "../agent/agents.js";
import { unlessStatus, type Api } from "../api.js";
import { waitFor } from "../wait-for.js";
import { endsOf, hasEnded, isInitStep, isTerminating, latestIdOf, machineOf } from "./pod-facts.js";
import { nameOf, pathOf, runningIdOf, statusesOf } from "./pod-facts.js";

const remindEveryMs = 500;
const giveUpAfterMs = 20_000;

export interface BackOffsOptions {
  readonly api: Pick<Api, "call">;
  readonly agents: Pick<Agents, "on">;
  /** The latest description of a pod, or undefined if it is gone or the run is over. */
  readonly latestOf: (pod: V1Pod) => V1Pod | undefined;
  readonly emit: (event: ClusterEvent) => void;
}

const restartsContainers = (pod: V1Pod): boolean =>
  pod.spec?.restartPolicy === "Always" && !isTerminating(pod) && !hasEnded(pod);

export class BackOffs {
  /** The exited containers after which a restart was hurried. */
  readonly #hurriedIds = new Set<string>();

  constructor(private readonly options: BackOffsOptions) {}

  /** Hurries the restart of a container, if it awaits one. That removes its log, so read the log first. Never rejects. */
  async skip(pod: V1Pod, status: V1ContainerStatus | undefined): Promise<void> {
    const end = endsOf(status).at(-1);
    if (status === undefined || end === undefined || runningIdOf(status) !== undefined) return;

    const isCompletedStep = isInitStep(pod, status.name) && end.exitCode === 0;
    if (isCompletedStep || !restartsContainers(pod) || this.#hurriedIds.has(end.id)) return;
    this.#hurriedIds.add(end.id);

    try {
      await this.#hurry(pod, status);
    } catch (error) {
      // The kubelet's delay has grown through the faults of Minos, so no node must be blamed for being late.
      const detail = `${status.name} in ${nameOf(pod)} has to wait for the kubelet's back-off: ${messageOf(error)}`;
      if (!this.#isOver(pod, status)) this.options.emit({ type: "notice", detail, cause: "state-not-reset" });
    }
  }

  async #hurry(pod: V1Pod, status: V1ContainerStatus): Promise<void> {
    const { api, agents } = this.options;
    const agent = await agents.on(machineOf(pod));
    for (const { id } of endsOf(status)) await agent.ask("removeExited", id);

    // A kubelet looks at a pod again only when that has changed, and learns of the removal up to a second late.
    const remind = async (): Promise<boolean> => {
      if (this.#isOver(pod, status)) return true;
      const metadata = { annotations: { "minos/restart-requested": new Date().toISOString() } };
      return (await unlessStatus([404], api.call("PATCH", pathOf(pod), { metadata }))) === null;
    };
    if ((await waitFor(remind, giveUpAfterMs, remindEveryMs)) === null)
      throw new Error(`it was not started within ${giveUpAfterMs / 1000} s`);
  }

  /** Whether the container has got a successor, or will get none. */
  #isOver(pod: V1Pod, exited: V1ContainerStatus): boolean {
    const latest = this.options.latestOf(pod);
    if (latest === undefined || !restartsContainers(latest)) return true;

    const latestId = latestIdOf(statusesOf(latest).find(({ name }) => name === exited.name));
    return latestId !== undefined && endsOf(exited).every(({ id }) => id !== latestId);
  }
}
