// Follows the pods of the operator that `x-minos.operator` names, and kills their containers.
//
// An operator outside the run's namespace is not Minos' own, so none of its objects is changed or deleted. Its kubelet
// starts a killed container again, also if Minos is dead by then.
import type { V1Deployment, V1Pod } from "@kubernetes/client-node";
import type { OperatorObservation } from "./part.js";
import { UsageError } from "../../../common/index.js";
import type { Agents } from "../agent/agents.js";
import type { Api, Watched } from "../api.js";
import type { Labels } from "../manifests/types.js";
import { linesAbout } from "./logs.js";
import type { OtherContainers } from "./other-containers.js";
import { endsOf, hasEnded, hasLabels, isReady, machineOf, mainStatusOf, nameOf, runningIdOf } from "./pod-facts.js";

export interface OperatorOptions {
  readonly api: Api;
  readonly agents: Agents;
  readonly others: OtherContainers;
  readonly namespace: string;
  readonly name: string;
  /** The namespace of the run. */
  readonly ownNamespace: string;
  readonly onFailure: (error: Error) => void;
}

export const isPodOfOperator = (pod: V1Pod, name: string, selector: Labels): boolean =>
  hasLabels(pod, selector) && nameOf(pod).startsWith(name) && !hasEnded(pod);

/** The labels of an operator's pods. Rejects with UsageError if there is no such operator. */
export async function selectorOfOperator(api: Api, namespace: string, name: string): Promise<Labels> {
  for (const kind of ["deployments", "statefulsets"]) {
    const owner = await api.find<V1Deployment>(`/apis/apps/v1/namespaces/${namespace}/${kind}/${name}`);
    const selector = owner?.spec?.selector.matchLabels;
    if (selector !== undefined) return selector;
  }

  throw new UsageError(
    `x-minos.operator: the namespace ${namespace} has no Deployment and no StatefulSet ${name}`,
    `\`kubectl --context ${api.context} get deployments --all-namespaces\` shows where the operator is`,
  );
}

export class Operator {
  #pods: Watched<V1Pod> | null = null;
  /** The containers that Minos has killed, and whose end the kubelet has not reported yet. */
  readonly #killed = new Set<string>();

  private constructor(
    private readonly options: OperatorOptions,
    private readonly selector: Labels,
  ) {}

  /** Rejects with UsageError if there is no such operator. */
  static async find(options: OperatorOptions): Promise<Operator> {
    const operator = new Operator(options, await selectorOfOperator(options.api, options.namespace, options.name));
    const path = `/api/v1/namespaces/${options.namespace}/pods`;
    operator.#pods = await options.api.watch<V1Pod>(path, options.onFailure, (pod) => operator.#see(pod));
    return operator;
  }

  /** The machines on which the operator runs. */
  get machines(): readonly string[] {
    return this.#running().map(({ pod }) => machineOf(pod));
  }

  async kill(): Promise<void> {
    for (const { pod, id } of this.#running()) {
      const agent = await this.options.agents.on(machineOf(pod));
      this.#killed.add(id);
      this.options.others.expectEnd(id);
      await agent.ask("signal", id, "SIGKILL");
    }
  }

  async observe(): Promise<OperatorObservation> {
    const containers: string[] = [];
    for (const { pod, id } of this.#running()) {
      const agent = await this.options.agents.on(machineOf(pod));
      if ((await agent.ask("observe", id)) !== null) containers.push(id.slice(0, 12));
    }

    const { pods } = this;
    return { containers, isReady: pods.length > 0 && containers.length === pods.length && pods.every(isReady) };
  }

  close(): void {
    this.#pods?.stop();
  }

  readonly #isOwn = (pod: V1Pod): boolean => isPodOfOperator(pod, this.options.name, this.selector);

  get pods(): readonly V1Pod[] {
    return this.#pods?.list().filter(this.#isOwn) ?? [];
  }

  #running(): readonly { readonly pod: V1Pod; readonly id: string }[] {
    return this.pods.flatMap((pod) => {
      const id = runningIdOf(mainStatusOf(pod));
      return id === undefined ? [] : [{ pod, id }];
    });
  }

  #see(pod: V1Pod): void {
    const { others, agents, namespace, ownNamespace, onFailure } = this.options;
    const status = mainStatusOf(pod);
    if (!this.#isOwn(pod) || machineOf(pod) === "") return;

    // The pods of the run's own namespace are followed anyway.
    if (status !== undefined && namespace !== ownNamespace)
      others.see(pod, status, null, { onlyNew: this.#pods === null, keeps: linesAbout(ownNamespace) }).catch(onFailure);
    const agent = agents.on(machineOf(pod));

    // The removal spares the operator a back-off that grows with each kill. If it fails, the restart only takes longer.
    for (const { id } of endsOf(mainStatusOf(pod)))
      if (this.#killed.delete(id)) agent.then((found) => found.ask("removeExited", id)).catch(() => undefined);
  }
}
