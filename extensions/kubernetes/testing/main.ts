// The test cluster for people.
//   npx tsx extensions/kubernetes/testing/main.ts                  starts a cluster, which runs until Ctrl-C
//   npx tsx extensions/kubernetes/testing/main.ts load IMAGE...    copies images of the Docker engine to the machines of that cluster
import {
  programsFolder,
  sharedClusterVariable,
  sharedKubernetes,
  startOwnKubernetes,
  whatKubernetesLacks,
} from "./cluster.js";

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}

async function start(): Promise<void> {
  const lack = whatKubernetesLacks();
  if (lack !== null) fail(`Kubernetes cannot start: ${lack}`);

  const cluster = await startOwnKubernetes([]);
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => void cluster.remove());

  console.log(`# Kubernetes runs until Ctrl-C. Its context is ${cluster.context}. In another terminal, run:`);
  console.log(`export KUBECONFIG="${cluster.kubeconfig}"`);
  console.log(`export ${sharedClusterVariable}="${cluster.folder}"`);
  console.log(`export PATH="$PATH:${programsFolder()}"`);
}

async function load(names: readonly string[]): Promise<void> {
  const cluster =
    sharedKubernetes() ??
    fail(`Set ${sharedClusterVariable}, as \`npx tsx extensions/kubernetes/testing/main.ts\` has printed it.`);
  await cluster.loadImage(...names);
}

const [command, ...images] = process.argv.slice(2);
if (command === undefined) await start();
else if (command === "load" && images.length > 0) await load(images);
else fail("usage: npx tsx extensions/kubernetes/testing/main.ts [load IMAGE...]");
