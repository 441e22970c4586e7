// Reports the failures of all containers but the nodes' main ones: sidecars, init containers, operators and jobs.
//
// A sidecar of a node counts as a process inside that node, and so can crash. A pod that is no node is not under test, so
// its failure is only a warning.
import type { V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import { certainCrashOf, type ClusterEvent, type NodeName } from "../../../cluster/index.js";
import { describeProcessEnd } from "../../../history/index.js";
import type { LineChoice } from "./container-output.js";
import type { PodLogs } from "./logs.js";
import { endsOf, exitStatusOf, isInitStep, isTerminating, latestIdOf, nameOf } from "./pod-facts.js";

export class OtherContainers {
  /** The containers whose end needs no further report. */
  readonly #settledIds = new Set<string>();
  /** A container may fail once a second for as long as a fault lasts, so each kind of failure is told only once. */
  readonly #warnings = new Set<string>();
  /** Failures during the boot are ordinary, because containers wait for each other in that way. Only crashes count. */
  isBooting = true;

  constructor(
    private readonly logs: Pick<PodLogs, "follow">,
    private readonly emit: (event: ClusterEvent) => void,
  ) {}

  /** Call this before Minos kills a container. */
  expectEnd(id: string): void {
    this.#settledIds.add(id);
  }

  /** Follows the log of a container, and reports its new failures. `node` is the node whose pod this is, if any. */
  async see(pod: V1Pod, status: V1ContainerStatus, node: NodeName | null, choice: LineChoice = {}): Promise<void> {
    const ends = endsOf(status).filter(({ id }) => !this.#settledIds.has(id));
    for (const { id } of ends) this.#settledIds.add(id);

    const { isBooting } = this;
    const failures = isTerminating(pod) ? [] : ends.filter(({ exitCode }) => exitCode !== 0);
    for (const end of failures) {
      const lines = await this.logs.follow(pod, end.id, choice);
      const process = { program: status.name, ...exitStatusOf(end) };
      const crash = node === null || isInitStep(pod, status.name) ? null : certainCrashOf(node, process, lines);

      if (crash !== null) this.emit(crash);
      if (crash !== null || isBooting) continue;

      if (node !== null) this.emit({ type: "process-failed", node, process });
      else this.#warnOnce(`in the pod ${nameOf(pod)}, which is no node, ${describeProcessEnd(process)}`);
    }

    await this.logs.follow(pod, latestIdOf(status), choice);
  }

  #warnOnce(detail: string): void {
    if (!this.#warnings.has(detail)) this.emit({ type: "error", detail });
    this.#warnings.add(detail);
  }
}
