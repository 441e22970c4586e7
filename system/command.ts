// minos systems: lists the real systems in Minos' catalogue, such as etcd: what each claims, its settings, the versions
// that this machine has, and how to install it. With --install, the command installs a version.
import type { Command } from "commander";
import { UsageError } from "../common/index.js";
import { entryNamed, installClient, installDebian } from "./source.js";
import { adviceToInstall, catalogue, faultSupportOf, installedReleases, type CatalogueEntry } from "./index.js";
import { faultLines, folded, labelled, type Session } from "../cli/index.js";
import { installVersion } from "./install-version.js";

export function registerSystems(command: Command, { terminal }: Session): void {
  command
    .description(
      "List the built-in systems that you can test with --system, or install a version of one. For each system, Minos shows what it promises, its settings, its installed versions, and how to install it.",
    )
    .argument("[name]", "Show only this system, in detail and with the kinds of faults that it supports.")
    .option(
      "--install [version]",
      "Download and install this version, such as 3.5.16. Minos keeps it in its cache, beside the other versions. Without a version, it takes the one that `minos systems NAME` suggests.",
    )
    .action(async (name: string | undefined, { install }: { readonly install?: string | true }) => {
      if (install !== undefined) {
        if (name === undefined)
          throw new UsageError("name the system before --install", "for example: minos systems etcd --install 3.5.16");
        const entry = await entryNamed(name);
        await installVersion(terminal, entry, install === true ? entry.server.pinnedVersion : install);
        return;
      }

      const entries = name === undefined ? await catalogue() : [await entryNamed(name)];
      const systems = await Promise.all(entries.map(factsOf));

      for (const system of systems) {
        terminal.out(labelled(terminal.colors.bold(system.name), system.title));
        for (const line of linesOf(system, name !== undefined)) terminal.out(line);
        terminal.out("");
      }

      const example = (systems.find(({ versions }) => versions.length > 0) ?? systems[0])?.name;
      terminal.out("The first version and the first value of each setting are the defaults.");
      terminal.out(labelled("test", `minos run --system ${example} [--system-version V] [--set NAME=VALUE]`));
      if (name === undefined) terminal.out(labelled("details", `minos systems ${example}`));
      terminal.document({ systems });
    });
}

/** What is shown about a system. This is also its entry in the document of `--json`. */
async function factsOf(entry: CatalogueEntry) {
  const { name, title, claim, settings, server } = entry;
  const install = {
    debian: installDebian(entry),
    image: server.image?.(server.pinnedVersion) ?? null,
    version: adviceToInstall(entry, server.pinnedVersion),
    client: installClient(entry),
  };
  const versions = await installedReleases(entry);
  return { name, title, claim, settings, versions, install, faults: faultSupportOf(name) };
}

function linesOf(system: Awaited<ReturnType<typeof factsOf>>, inDetail: boolean): readonly string[] {
  const { claim, settings, versions, install } = system;
  const labelledList = (label: string, lines: readonly string[]) =>
    lines.map((line, index) => labelled(index === 0 ? `  ${label}` : "", line));
  const ifDetailed = (lines: readonly string[]) => (inDetail ? lines : []);
  const installed = inDetail
    ? versions.map(({ version, path }) => `${version}  ${path}`)
    : [versions.map(({ version }) => version).join(", ")];

  return [
    ...folded("  claims", claim.message),
    ...ifDetailed([labelled("", claim.source)]),
    ...Object.entries(settings).flatMap(([name, { values, help }]) => [
      labelled("  --set", `${name}=${values.join("|")}`),
      ...ifDetailed(folded("", help)),
    ]),
    ...labelledList("versions", versions.length === 0 ? ["none on this machine"] : installed),
    ...labelledList("install", [
      install.debian,
      ...(install.image === null ? [] : [`or --on docker, with ${install.image}`]),
      ...ifDetailed([`for a chosen version, ${install.version}`]),
    ]),
    ...labelledList("client", install.client === null ? [] : [`missing: ${install.client}`]),
    ...ifDetailed(faultLines(system.faults)),
  ];
}
