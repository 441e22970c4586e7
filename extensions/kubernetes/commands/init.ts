// `minos init --kubernetes`: writes the roles of the pods, and a client. It writes no workflow, because only the user
// knows how CI gets a cluster with their images.
import { join } from "node:path";
import { Option } from "commander";
import { joinRepeated, performInit, type Register, type Setup } from "../../../cli/index.js";
import { initProject } from "../../../docker/compose/commands/init.js";
import { clientSetup, pathsFrom, withAnswers, type ProjectFlags } from "../../../docker/compose/index.js";
import { namedContext, planPodRoles } from "../index.js";

const rolesFile = "kubernetes.minos.yaml";

export const addToInit: Register = (command, { terminal }) => {
  command
    .addOption(
      new Option("--kubernetes <path>", "The manifests that start your system. Minos does not change them.")
        .argParser(joinRepeated)
        .conflicts(["compose", "profile"]),
    )
    .action((path: string, flags: ProjectFlags & { readonly kubernetes?: string }) => {
      const manifests = flags.kubernetes?.split(",");
      // This action replaces that of the extension `compose`, so it must pass on what is not about manifests.
      if (manifests === undefined) return initProject(path, flags, terminal);
      return performInit(path, terminal, async () => planSetup(manifests, await withAnswers(flags, terminal), path));
    });
};

/** Rejects with UsageError. */
async function planSetup(manifests: readonly string[], flags: ProjectFlags, path: string): Promise<Setup> {
  const options = { manifests, allow: flags.allow?.split(",") };
  const roles = await planPodRoles(options, join(path, rolesFile), flags.recoveryBound);

  const setup = clientSetup(flags, path, {
    options: { kubernetes: pathsFrom(path, roles.paths) },
    context: namedContext() ?? "NAME",
    runsInImageOnMac: false,
  });
  if (roles.text !== null) setup.written.set(rolesFile, roles.text);

  return { ...setup, project: { guide: "kubernetes.md", source: setup.source, findRoles: async () => roles.lines } };
}
