// Tests a system that starts from a compose file, with its files and images unchanged. Packet filters, and not proxies,
// cut and delay the links, so any port, UDP and advertised addresses work. docs/compose.md is the user's guide, and
// README.md follows one run through this folder.
//
// The functions below import their code on demand, so that other tests do not load the Docker client.
import type { Composed, ComposeOptions } from "./composed.js";

export type { Composed, ComposeOptions };
export { composeFileIn } from "./file/files.js";

// The extension for Kubernetes shares these.
export { composeAdvice } from "./advice.js";
export { clientSetup, pathsFrom, type ProjectFlags } from "./commands/init-project.js";
export { withAnswers } from "./commands/init-questions.js";
export { deployedSource, roleOptionsOf } from "./deployed-source.js";
export { isConfinedCapability } from "./file/capabilities.js";
export * from "./packet-filter/filter.js";
export * from "./packet-filter/filter-program.js";
export * from "./packet-filter/filtered-links.js";
export * from "./roles/index.js";
export * from "./seal/allowed-hosts.js";
export * from "./seal/failed-boot.js";
export * from "./seal/refused-connection.js";

const load = () => import("./on-demand.js");

/** The name of the backend, and of a system that only a compose file and a client describe. */
export const composeName = "compose";

/**
 * Reads a compose file, and returns the `system` and the `on` of a test. It starts the client once, to ask what the
 * client can do. Rejects with UsageError if the file or the client is wrong or unsafe, and with ClusterError if this
 * machine lacks Docker Compose.
 *
 * @example
 * ```ts
 * import { compose, run, workloads } from "minos-suite";
 *
 * const { system, on } = await compose({ file: "docker-compose.yml", client: "python client.py" });
 * const { verdict } = await run({ system, on, workload: workloads.register });
 * ```
 */
export const compose = async (options: ComposeOptions): Promise<Composed> =>
  (await load()).buildComposedTest(composeName, options);

/** Implements `SystemSource.imageIdOf` by asking the Docker engine. */
export const imageIdOf = async (name: string) => (await load()).imageIdOf(name);

/** Lists the files and variables that the project reads. Starts nothing, and rejects as `compose` does. */
export const composeInputs = async (options: ComposeOptions) => (await load()).inputsOf(options);

/** Whether several copies of the project can run at once. Starts nothing, and rejects as `compose` does. */
export async function isolatesRuns({ file, settings, ...choice }: ComposeOptions): Promise<boolean> {
  const { readProject } = await load();
  const project = await readProject(file, choice, settings);
  return project.isolatesRuns;
}

/** Whether faults can break the requests between any two services. Starts nothing, and rejects as `compose` does. */
export async function hasBreakableLink({ file, settings, ...choice }: ComposeOptions): Promise<boolean> {
  const { readProject, callingLinksOf } = await load();
  return callingLinksOf(await readProject(file, choice, settings)).length > 0;
}

/** Finds the roles of a compose file's services, and writes them to a file beside it, as `minos init` does. */
export const writeRoles = async (...args: Parameters<typeof import("./init.js").writeRoles>) =>
  (await load()).writeRoles(...args);

/** Whether this machine has Docker Compose and runs the packet filters, and whether Minos accepts the file. */
export const probeCompose = async (options?: ComposeOptions) => (await load()).probe(options);

/** Lists the paths that a project names, without the help of Docker Compose. */
export const composeReferences = async (files: readonly string[], settings: Readonly<Record<string, string>>) =>
  (await load()).referencesOf(files, settings);

/** Whether this machine has a Docker Compose that Minos can use. */
export const hasCompose = async (): Promise<boolean> => (await load()).hasCompose();
