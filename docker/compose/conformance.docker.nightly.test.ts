// Runs the conformance suite of clusters on a compose file.
import { clusterConformance } from "../../cluster/testing/cluster-conformance.js";
import { leftoversOf } from "../testing/leftovers.js";
import { ComposeCluster } from "./cluster.js";
import { readProject } from "./file/project.js";
import { describeWithCompose, writeProject } from "./testing/tiny-project.js";

await describeWithCompose("conformance of the compose cluster", () => {
  clusterConformance(
    "compose",
    async (options) => {
      const project = await readProject(await writeProject(options.directory, options.system, options.nodes));
      // With probes, a link would deliver bytes even if the system's own got stuck.
      return new ComposeCluster({ ...options, project, probes: false });
    },
    { leftovers: leftoversOf, cutsPackets: true },
  );
});
