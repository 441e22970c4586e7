// Tests a system that starts from the manifests of Kubernetes, on a cluster that the user names. docs/kubernetes.md is
// the user's guide.
//
// The functions below import their code on demand, so that other commands do not load the client of Kubernetes.
import { resolve } from "node:path";
import type { CleanOptions } from "./clean.js";
import type { KubernetesOptions, KubernetesTest } from "./system.js";

export type { KubernetesOptions, KubernetesTest };
export { contextVariable, namedContext } from "./named-context.js";

/** The name of the backend, and of a system that only manifests and a client describe. */
export const kubernetesName = "kubernetes";

/**
 * Reads manifests, and returns the `system` and the `on` of a test. It starts the client once, to ask what the client
 * can do, and does not yet speak to the cluster. Rejects with UsageError if a manifest or the client is wrong or unsafe,
 * or if no context of the kubeconfig is named.
 *
 * @example
 * ```ts
 * import { kubernetes, run, workloads } from "minos-suite";
 *
 * const { system, on } = await kubernetes({ manifests: "deploy", context: "kind-test", client: "python client.py" });
 * const { verdict } = await run({ system, on, workload: workloads.register });
 * ```
 */
export const kubernetes = async (options: KubernetesOptions): Promise<KubernetesTest> =>
  (await import("./system.js")).buildKubernetesTest(kubernetesName, options);

/** Reads the manifests, and registers their secrets. Starts nothing, and rejects with UsageError. */
export const manifestsOf = async (options: KubernetesOptions) =>
  (await import("./manifests/read.js")).readManifests([options.manifests].flat(), options);

/** Lists the files that the manifests consist of, for an archive. Rejects as `manifestsOf` does. */
export async function manifestInputs(options: KubernetesOptions) {
  const { withMadeUpSecrets } = await import("./manifests/stand-ins.js");
  const { files, hash } = await manifestsOf(options);
  const needed = files.map((file) => ({ path: resolve(file), withoutSecrets: withMadeUpSecrets }));
  return { needed, writable: [], variables: new Map(), secretFiles: [], build: hash };
}

/** Removes the namespaces and other objects of runs that have died, as `minos clean` does. */
export const cleanKubernetes = async (options: CleanOptions) => (await import("./clean.js")).clean(options);

/** Guesses the roles of the pods, and returns the text of the file in which `minos init` writes them down. */
export const planPodRoles = async (...args: Parameters<typeof import("./init.js").planRoles>) =>
  (await import("./init.js")).planRoles(...args);

/** The checks of `minos doctor` for a context and for manifests, of which either may be missing. */
export const kubernetesChecks = async (context: string | undefined, options: KubernetesOptions | undefined) =>
  (await import("./probe.js")).checksOf(context, options);
