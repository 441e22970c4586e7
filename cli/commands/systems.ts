// minos systems: the real systems that Minos can test, and what this machine has of them.
import type { Command } from "commander";
import { entryNamed, installClient, installDebian, installVersion } from "../../plan/index.js";
import {
  catalogue,
  faultSupportOf,
  installedReleases,
  type CatalogueEntry,
  type FaultSupport,
} from "../../system/index.js";
import type { Session } from "../cli.js";
import { folded, labelled } from "../labelled.js";

export function registerSystems(command: Command, { terminal }: Session): void {
  command
    .description("list the real systems that --system knows: claims, settings, installed versions, how to install")
    .argument("[name]", "show this system in detail, with the kinds of faults that it takes")
    .action(async (name: string | undefined) => {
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

async function factsOf(entry: CatalogueEntry) {
  const { name, title, claim, settings, server } = entry;
  const install = {
    debian: installDebian(entry),
    image: server.image?.(server.pinnedVersion) ?? null,
    version: installVersion(entry, server.pinnedVersion),
    client: installClient(entry),
  };
  const versions = await installedReleases(entry);
  return { name, title, claim, settings, versions, install, faults: faultSupportOf(name) };
}

function linesOf(system: Awaited<ReturnType<typeof factsOf>>, inDetail: boolean): readonly string[] {
  const { claim, settings, versions, install } = system;
  const list = (label: string, lines: readonly string[]) =>
    lines.map((line, index) => labelled(index === 0 ? `  ${label}` : "", line));
  const details = (lines: readonly string[]) => (inDetail ? lines : []);
  const installed = inDetail
    ? versions.map(({ version, path }) => `${version}  ${path}`)
    : [versions.map(({ version }) => version).join(", ")];
  return [
    ...folded("  claims", claim.message),
    ...details([labelled("", claim.source)]),
    ...Object.entries(settings).flatMap(([name, { values, help }]) => [
      labelled("  --set", `${name}=${values.join("|")}`),
      ...details(folded("", help)),
    ]),
    ...list("versions", versions.length === 0 ? ["none on this machine"] : installed),
    ...list("install", [
      install.debian,
      ...(install.image === null ? [] : [`or --on docker, with ${install.image}`]),
      // Where Debian has no package at all, both ways are one script.
      ...details(install.version.endsWith(install.debian) ? [] : [`or, beside other versions, ${install.version}`]),
    ]),
    ...list("client", install.client === null ? [] : [`missing: ${install.client}`]),
    ...details(faultLines(system.faults)),
  ];
}

/** The kinds of faults, grouped by where they are unsupported and why. */
export function faultLines(faults: FaultSupport): readonly string[] {
  const rows = Object.entries(faults).map(([kind, { local, docker }]) => {
    const label =
      local === null ? (docker === null ? "faults" : "on local") : docker === null ? "on docker" : "unsupported";
    const isSplit = local !== null && docker !== null && local !== docker;
    return { kind, label, why: isSplit ? `on local, ${local}; on docker, ${docker}` : (local ?? docker) };
  });
  return ["faults", "on local", "on docker", "unsupported"].flatMap((label) => {
    const own = rows.filter((row) => row.label === label);
    return [...new Set(own.map(({ why }) => why))].flatMap((why) => {
      const kinds = own.flatMap((row) => (row.why === why ? row.kind : [])).join(", ");
      const text = why === null ? kinds : `${kinds} (${label === "unsupported" ? "" : "only there: "}${why})`;
      // This label is wider than its column, so it gets a line of its own.
      return label === "unsupported" ? [`  ${label}`, ...folded("", text)] : folded(`  ${label}`, text);
    });
  });
}
