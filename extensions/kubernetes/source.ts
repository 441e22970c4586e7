// The `SystemSource` (`run/prepare/source.ts`) for `--kubernetes PATH`. The pods of the manifests are the nodes.
import { kubernetes, kubernetesName, manifestInputs, manifestsOf, namedContext } from "./index.js";
import { yamlFileIn, type SignOfProject } from "../../plan/index.js";
import { quoted, type SystemChoice, type SystemSource } from "../../run/index.js";
import { kubernetesAdvice } from "./advice.js";
import { deployedSource, roleOptionsOf } from "../../docker/compose/index.js";

/** Finds a manifest, a chart or a kustomization in a folder. */
export function signOfManifests(folder: string): SignOfProject | undefined {
  const path = yamlFileIn(folder, /^apiVersion:/m);
  const advice = `to test that system, run \`minos init --kubernetes ${quoted(folder)}\``;
  return path === undefined ? undefined : { path, advice };
}

/** Returns null unless the choice names manifests: files or folders, with commas between them. */
export function kubernetesSource(choice: SystemChoice): SystemSource | null {
  const { kubernetes: paths } = choice;
  if (paths === undefined) return null;

  const manifests = paths.split(",");

  return {
    ...deployedSource(choice, {
      option: kubernetesName,
      paths: manifests,
      whyNoOtherBackend: "the pods of manifests always run in the cluster of --context",
      build: (options) => kubernetes({ ...options, manifests }),
      needs: [`the manifests ${paths}`],
      advice: kubernetesAdvice,
    }),
    inputs: () => manifestInputs({ ...roleOptionsOf(choice), manifests }),
    // A run would take another run's cut of a machine, or its kill of the operator, for a failure of its own system.
    // Objects of the whole cluster and the ports of a machine exist only once, and so does a database outside.
    async whyRunsAlone() {
      const { allowed, allowedHosts } = await manifestsOf({ ...roleOptionsOf(choice), manifests });
      const names = [...allowed, ...allowedHosts.map(({ host }) => host)];
      return names.length === 0 ? null : `each run may reach beyond its namespace (allow: ${names.join(", ")})`;
    },
    needsContext: true,
    needsOwnProcess: true,
    context: namedContext(),
  };
}
