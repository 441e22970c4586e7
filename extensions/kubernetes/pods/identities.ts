// Decides which pod is which node, so that a node keeps its name while controllers replace its pods.
//
// A pod becomes the member that has its name, as with a StatefulSet, or the member whose last pod had its name or its
// volume. Any other pod, such as one of a Deployment, takes the place of a member whose pod is gone:
//
//   web-1   web-6f9c-abcde ----x
//                        web-7d41-klmno ------->     the new pod is web-1 from the end of the old one
import type { V1Pod } from "@kubernetes/client-node";
import type { NodeName } from "../../../cluster/index.js";
import type { PodOwner } from "../manifests/types.js";
import { agentLabel } from "../namespace.js";
import { hasEnded, hasLabels, isTerminating, jobOf, nameOf, uidOf } from "./pod-facts.js";

const claimsOf = (pod: V1Pod): string =>
  (pod.spec?.volumes ?? []).flatMap((volume) => volume.persistentVolumeClaim?.claimName ?? []).join();

/** An operator names its pods after their resource, and may add words: `logs-data` has the pod `logs-es-data-0`. */
const hasWordsOf = (ownerName: string, podName: string): boolean =>
  new RegExp(`(?:^|-)${ownerName.replaceAll("-", "-(?:.+-)?")}(?:-|$)`).test(podName);

/**
 * Resources of several kinds may share a name, but an operator names the kind in the labels or the owner of its pods.
 * Returns the length of the kind if the pod has it, so that `KafkaConnect` counts for more than `Kafka`, and else 0.
 */
function mentionOf(kind: string, { metadata }: V1Pod): number {
  const marks = JSON.stringify([metadata?.name, metadata?.labels, metadata?.ownerReferences]);
  return marks.toLowerCase().includes(kind.toLowerCase()) ? kind.length : 0;
}

export const isAgent = (pod: V1Pod): boolean => pod.metadata?.labels?.[agentLabel] !== undefined;

/** Whether the pod is meant to run for the whole test, and is not one of Minos. */
export const isLasting = (pod: V1Pod): boolean => !isAgent(pod) && !hasEnded(pod) && jobOf(pod) === undefined;

export class Identities {
  readonly #current = new Map<NodeName, V1Pod>();
  readonly #last = new Map<NodeName, V1Pod>();

  constructor(private readonly owners: readonly PodOwner[]) {}

  podOf(member: NodeName): V1Pod | null {
    return this.#current.get(member) ?? null;
  }

  memberOf(pod: V1Pod): NodeName | undefined {
    return [...this.#last].find(([, known]) => uidOf(known) === uidOf(pod))?.[0];
  }

  ownerOf(pod: V1Pod): PodOwner | undefined {
    if (!isLasting(pod)) return undefined;

    const candidates = this.owners.filter(({ kind, name, selector, isCustom }) => {
      if (kind === "Pod") return nameOf(pod) === name;
      if (selector === null) return hasWordsOf(name, nameOf(pod)) && pod.spec?.restartPolicy === "Always";
      // Selectors may overlap, and the controllers of Kubernetes also name their pods after the owner.
      return hasLabels(pod, selector) && (isCustom || nameOf(pod).startsWith(name));
    });
    const byCertainty = (left: PodOwner, right: PodOwner): number =>
      Number(left.selector === null) - Number(right.selector === null) ||
      right.name.length - left.name.length ||
      mentionOf(right.kind, pod) - mentionOf(left.kind, pod);
    return candidates.toSorted(byCertainty)[0];
  }

  /** Takes all pods that the namespace has now. */
  update(pods: readonly V1Pod[]): void {
    for (const [member, known] of this.#current) {
      const pod = pods.find((candidate) => uidOf(candidate) === uidOf(known));
      if (pod === undefined || hasEnded(pod)) this.#current.delete(member);
      else this.#assign(member, pod);
    }

    const newPods = pods.filter((pod) => this.memberOf(pod) === undefined && !isTerminating(pod));
    for (const owner of this.owners) {
      const ownPods = newPods.filter((pod) => this.ownerOf(pod) === owner);
      this.#place(owner, ownPods);
    }
  }

  #place({ members, isCustom }: PodOwner, pods: readonly V1Pod[]): void {
    const vacant = () => members.filter((member) => !this.#current.has(member));
    const strangers: V1Pod[] = [];
    for (const pod of pods) {
      const member = vacant().find((candidate) => this.#isSuccessor(candidate, pod));
      if (member === undefined) strangers.push(pod);
      else this.#assign(member, pod);
    }

    // An operator makes its first pods one by one, and a later one may have the name of a member that is still vacant.
    const isStarting = isCustom && vacant().some((member) => !this.#last.has(member));
    if (isStarting && strangers.length < vacant().length) return;

    for (const pod of strangers.toSorted((left, right) => nameOf(left).localeCompare(nameOf(right)))) {
      // An operator may also make pods without data, such as poolers, and those replace no member that had data.
      const member = vacant().find(
        (candidate) => claimsOf(pod) !== "" || claimsOf(this.#last.get(candidate) ?? {}) === "",
      );
      if (member !== undefined) this.#assign(member, pod);
    }
  }

  #isSuccessor(member: NodeName, pod: V1Pod): boolean {
    const last = this.#last.get(member);
    if (last === undefined) return nameOf(pod) === member;
    return nameOf(pod) === nameOf(last) || (claimsOf(pod) !== "" && claimsOf(pod) === claimsOf(last));
  }

  #assign(member: NodeName, pod: V1Pod): void {
    this.#current.set(member, pod);
    this.#last.set(member, pod);
  }
}
