// What the faults of pods need of a cluster. `unsupported.ts` says when the manifests rule one of these out.
import type { CapabilityDefinition } from "../../cluster/index.js";

const ofPods: CapabilityDefinition = {
  part: "pods",
  whyNot: ({ pods }) => (pods === undefined ? "only a run with --kubernetes has pods" : null),
};

export const capabilities = {
  /** A controller replaces the pods that the cluster deletes or evicts. */
  "replace-pods": ofPods,
  /** The cluster can cut a pod off from the API server or from DNS. */
  "cut-off-pods": ofPods,
  /** The cluster can cut the machine of a pod off from all others. */
  "cut-off-machines": ofPods,
  /** The cluster can kill the operator that manages the pods. */
  "kill-operator": ofPods,
};

declare module "../../cluster/index.js" {
  interface CapabilitiesOfExtensions extends Record<keyof typeof capabilities, true> {}
}
