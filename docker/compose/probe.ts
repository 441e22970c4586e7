// Checks for `minos doctor` that this machine can test a compose file: Docker Compose is installed, the kernel supports
// the packet filters, and Minos accepts the user's file.
import { nodeName } from "../../cluster/index.js";
import { callEngine, connectEngine, Images, labelsOf, nameOf, newIdentity } from "../index.js";
import { findingOf, readEngine, removeCluster, type Finding } from "../index.js";
import { findCompose } from "./file/program.js";
import { readProject } from "./file/project.js";
import { attachFilter, filterImage } from "./links/filter.js";
import { filterCommand } from "./packet-filter/filter-program.js";
import { sealingCommand } from "./seal/filter-entry.js";
import { projectRules } from "./seal/project-rules.js";
import type { ComposeOptions } from "./composed.js";

/** Runs the checks. The keys of the result are the names that the user sees. */
export const probe = async (options?: ComposeOptions): Promise<Readonly<Record<string, Finding>>> => ({
  program: await findingOf(async () => `Docker Compose ${(await findCompose()).version}`),
  "packet filters": await findingOf(tryFilter),
  ...(options && { [String(options.file)]: await findingOf(() => tryProject(options)) }),
});

export const hasCompose = async (): Promise<boolean> => (await findCompose().catch(() => null)) !== null;

async function tryProject(options: ComposeOptions): Promise<string> {
  const { roles, notes } = await readProject(options.file, options);
  return [`faults for ${roles.nodes.join(", ")}`, ...notes].join("\n    ");
}

const closed = { ranges: [], open: [], nameServer: null };

/** Starts a packet filter and asks it once. A filter answers only after the kernel has accepted its queue and rules. */
async function tryFilter(): Promise<string> {
  const docker = connectEngine();
  const identity = newIdentity("doctor");
  const engine = await readEngine(docker);

  try {
    const images = await Images.of({ docker, engine, identity }, new AbortController().signal);
    const options = {
      name: nameOf(identity, "filter"),
      Image: await filterImage(images),
      Entrypoint: [...sealingCommand((version) => projectRules(version, closed)), ...filterCommand()],
      OpenStdin: true,
      Labels: labelsOf(identity, "filter"),
      HostConfig: { NetworkMode: "none", CapDrop: ["ALL"], CapAdd: ["NET_ADMIN", "NET_RAW"] },
    };

    const container = await callEngine("create a filter", (abortSignal) =>
      docker.createContainer({ ...options, abortSignal }),
    );
    const filter = await attachFilter(docker, container, nodeName("a-check"));
    await callEngine("start a filter", (abortSignal) => container.start({ abortSignal }));
    // Any address will do for this one peer. RFC 5737 reserves this one for examples.
    await filter.request("peers", "192.0.2.1").finally(() => filter.close());
    return "tried in a container: the kernel accepts a firewall, and queues packets for a filter";
  } finally {
    await removeCluster(docker, identity.cluster);
  }
}
