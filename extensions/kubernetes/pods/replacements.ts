// Deletes and evicts pods, and restarts all pods of an owner one after another.
import type { V1Pod, V1StatefulSet } from "@kubernetes/client-node";
import type { NodeName } from "../../../cluster/index.js";
import type { PodRemoval } from "./part.js";
import { isRefusedByBudget, unlessStatus, type Api } from "../api.js";
import type { PodOwner } from "../manifests/types.js";
import type { RunNamespace } from "../namespace.js";
import { waitFor } from "../wait-for.js";
import { graceSOf, isReady, nameOf, pathOf, uidOf } from "./pod-facts.js";

export async function removePod(api: Api, pod: V1Pod, how: PodRemoval): Promise<"accepted" | "refused"> {
  const deleteOptions = { gracePeriodSeconds: how === "force" ? 0 : graceSOf(pod), preconditions: { uid: uidOf(pod) } };
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: nameOf(pod) }, deleteOptions };

  try {
    if (how === "evict") await api.call("POST", `${pathOf(pod)}/eviction`, eviction);
    else await api.call("DELETE", pathOf(pod), deleteOptions);
    return "accepted";
  } catch (error) {
    if (isRefusedByBudget(error)) return "refused";
    throw error;
  }
}

/** Does what `kubectl rollout restart` does. Returns false if no controller would then replace all of the owner's pods. */
export async function beginRollout({ api, name }: RunNamespace, owner: PodOwner): Promise<boolean> {
  if (owner.isCustom || !["StatefulSet", "Deployment"].includes(owner.kind)) return false;

  const path = `/apis/apps/v1/namespaces/${name}/${owner.kind.toLowerCase()}s/${owner.name}`;
  const { spec } = await api.call<V1StatefulSet>("GET", path);
  if (spec?.updateStrategy?.type === "OnDelete" || spec?.updateStrategy?.rollingUpdate?.partition) return false;

  const annotations = { "kubectl.kubernetes.io/restartedAt": new Date().toISOString() };
  await api.call("PATCH", path, { spec: { template: { metadata: { annotations } } } });
  return true;
}

/** Deletes each member's pod as soon as the successor of the one before is ready. */
export async function deleteInTurn(
  api: Api,
  members: readonly NodeName[],
  podOf: (member: NodeName) => V1Pod | null,
  signal: AbortSignal,
): Promise<void> {
  for (const member of members) {
    const oldPod = podOf(member);
    if (signal.aborted) return;
    if (oldPod !== null) await unlessStatus([404, 409], removePod(api, oldPod, "delete"));

    const isReplaced = (pod: V1Pod | null): boolean =>
      pod !== null && uidOf(pod) !== uidOf(oldPod ?? {}) && isReady(pod);
    await waitFor(() => signal.aborted || isReplaced(podOf(member)), Infinity);
  }
}
