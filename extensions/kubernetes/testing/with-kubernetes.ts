// Gives the tests of a file a real Kubernetes that has the agent's image and etcd's.
import { join } from "node:path";
import { afterAll, beforeAll } from "vitest";
import { requireBooted } from "../../../cluster/index.js";
import { packageInfo } from "../../../common/index.js";
import { describeUnless } from "../../../docker/testing/require-docker.js";
import { outputOf } from "../../../docker/testing/swarm.js";
import { startKubernetes, whatKubernetesLacks, type Kubernetes } from "./cluster.js";

export const agentImage = "minos.local/agent:1";
export const examples = join(packageInfo().root, "examples/kubernetes");

const startWithinMs = 300_000;

/** Like `describe`. `kubernetes` returns the cluster once the tests run, and KUBECONFIG then names it too. */
export function describeWithKubernetes(name: string, define: (kubernetes: () => Kubernetes) => void): void {
  describeUnless(whatKubernetesLacks(), name, () => {
    let kubernetes: Kubernetes | undefined;
    const earlierKubeconfig = process.env["KUBECONFIG"];

    beforeAll(async () => {
      await Promise.all(["agent.sh", "etcd.sh"].map((script) => outputOf("bash", join(examples, "stand-ins", script))));
      kubernetes = await startKubernetes({ images: [agentImage, "minos.local/stand-in/etcd:debian"] });
      process.env["KUBECONFIG"] = kubernetes.kubeconfig;
    }, startWithinMs);
    afterAll(async () => {
      if (earlierKubeconfig === undefined) delete process.env["KUBECONFIG"];
      else process.env["KUBECONFIG"] = earlierKubeconfig;
      await kubernetes?.remove();
    });

    define(() => requireBooted(kubernetes, "a Kubernetes"));
  });
}
