// minos init: writes the files for a first test of the user's own system, and never overwrites one.
//
// With a compose file or manifests, it finds the role of each part, such as serving clients, and can write a client
// (init-project.ts). Otherwise, it writes a module that describes a toy server, which the user then replaces with the
// real system.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { Option, type Command } from "commander";
import { composeFileIn, writeRoles } from "../../docker/compose/index.js";
import { ClusterError } from "../../cluster/index.js";
import { isInstalledInImage, packageInfo, UsageError } from "../../common/index.js";
import { failureOf, isInstalledFor, makeFolder, quoted, throughNpx } from "../../run/index.js";
import { documentFromImage, imageFor } from "../../docker/compose/commands/hand-over.js";
import type { Session } from "../cli.js";
import { interruptible } from "../interrupt.js";
import { flagOf, joinRepeated } from "../run-options.js";
import type { Terminal } from "../terminal.js";
import { composeSetup, kubernetesSetup, type ProjectFlags } from "../../docker/compose/commands/init-project.js";
import {
  askForClient,
  askOnTerminal,
  languageNames,
  subjectNames,
} from "../../docker/compose/commands/init-questions.js";

type RolesOptions = Parameters<typeof writeRoles>[0];

/**
 * Of all steps, only the search for roles starts containers, so only that one may need the image of Minos. There, this
 * variable holds its options as JSON.
 */
const rolesVariable = "MINOS_INIT_ROLES";

export function registerInit(command: Command, session: Session): void {
  command
    .description(
      "Write the files for a first test of your own system.\n\nWith a compose file, Minos writes down which services get faults and which get clients. To learn that, it starts the services once if their images are on this machine. It can also write a client for you to complete, and a GitHub workflow. With --kubernetes, it writes the roles and the client for manifests, and starts nothing. Without either, it writes a system module in JavaScript and a toy server, which you replace with your system step by step.",
    )
    .argument("[directory]", "The folder to write the files to. Minos never overwrites a file.", ".")
    .option(
      "--compose <file>",
      "The compose file that starts your system. Minos does not change it. (default: the compose file in the folder)",
      joinRepeated,
    )
    .addOption(
      new Option("--kubernetes <path>", "The manifests that start your system. Minos does not change them.")
        .argParser(joinRepeated)
        .conflicts(["compose", "profile"]),
    )
    .addOption(
      new Option(
        "--test <subject>",
        "What the new client tests: that reads return what was written (store), that payments or jobs take effect once (effects), that only one instance leads (election), or a rule of your own (rule). (default: Minos asks, or takes store if there is no terminal)",
      ).choices(subjectNames),
    )
    .addOption(
      new Option(
        "--language <name>",
        "The language of the new client. (default: Minos asks, or takes python if there is no terminal)",
      ).choices(languageNames),
    )
    .addOption(
      new Option(
        "--client <command>",
        "The command of a client that you already have. Minos then writes no client, and uses yours to find out which services answer requests.",
      ).conflicts(["test", "language"]),
    )
    .addOption(flagOf("profile"))
    .addOption(flagOf("allow"))
    .action((path: string, flags: ProjectFlags) => performInit(path, flags, session.terminal));
}

async function performInit(path: string, flags: ProjectFlags, terminal: Terminal): Promise<void> {
  const step = process.env[rolesVariable];
  if (step !== undefined)
    return terminal.document({ roles: await rolesOf(JSON.parse(step) as RolesOptions, terminal) });

  const directory = resolve(path);
  if (existsSync(directory) && !statSync(directory).isDirectory())
    throw new UsageError(`${path} is not a folder`, "name a folder; it need not exist");

  const answered = await withAnswers(flags, path, terminal);
  const manifests = flags.kubernetes?.split(",");
  const kubernetes = manifests === undefined ? null : await kubernetesSetup(manifests, answered, path);
  const compose = kubernetes === null ? composeSetup(answered, path) : null;
  const project = kubernetes ?? compose;
  const setup = project ?? moduleSetup(directory);
  const templates = setup.templates.flatMap((folder) => [...readTemplates(folder)]);
  const files = new Map([...templates, ...setup.written]);
  const existing = [...files.keys()].filter((file) => existsSync(join(directory, file)));
  if (existing.length > 0) {
    const message = `${path} has ${existing.join(", ")} already; nothing was written`;
    throw new UsageError(message, "move these files away, or name another folder, as in: minos init my-test");
  }

  const roles = kubernetes?.roleLines ?? (compose && (await findRoles(compose.options, files.size > 0, terminal)));
  for (const line of roles ?? []) terminal.out(line);

  for (const [file, content] of files) {
    const target = join(directory, file);
    makeFolder(dirname(target));
    // The flag "wx" refuses to overwrite a file, even one that was created since the check above.
    writeFileSync(target, content, { flag: "wx" });
    terminal.out(`wrote    ${join(path, file)}`);
  }

  const relativeDirectory = relative(process.cwd(), directory);
  const steps = relativeDirectory === "" ? setup.steps : [`cd ${quoted(relativeDirectory)}`, ...setup.steps];
  const docs = isInstalledInImage() ? "docs" : join(packageInfo().root, "docs");
  if (project === null) {
    terminal.out(`\ntry it   ${steps.join(" && ")}`);
    terminal.out(`then     replace server/ by your system, step by step: ${join(docs, "system-module.md")}`);
  } else {
    terminal.out(project.source ? `\nfill in  the TODOs of ${join(path, project.source)}` : "");
    for (const [index, step] of steps.entries()) {
      const label = index === 0 ? "then" : "";
      terminal.out(`${label.padEnd(8)} ${step}`);
    }
    terminal.out(`guide    ${join(docs, project.guide)}`);
  }
  terminal.document({ directory, files: [...files.keys()], roles, next: steps });
}

/** On a terminal, asks which client to write for a compose file or manifests, unless the user has one. */
async function withAnswers(flags: ProjectFlags, path: string, terminal: Terminal): Promise<ProjectFlags> {
  const canAsk = terminal.live && process.stdin.isTTY && !terminal.json;
  const needsClient =
    flags.client === undefined && (flags.kubernetes ?? flags.compose ?? composeFileIn(path)) !== undefined;
  return canAsk && needsClient ? { ...flags, ...(await askForClient(flags, askOnTerminal)) } : flags;
}

/**
 * Finds the role of each service of the compose file, writes the roles, and returns the lines to print. With `mayFail`,
 * a problem of the machine only becomes such a line, so that the other files are still written. A file that is refused
 * is always an error, because none of the next steps would work.
 */
function findRoles(options: RolesOptions, mayFail: boolean, terminal: Terminal): Promise<readonly string[]> {
  return rolesOf(options, terminal).catch((error: unknown) => {
    const { code, message, hint } = failureOf(error);
    if (!mayFail || code !== "machine") throw error;
    const reason = `no roles are written: ${message}`;
    // The last lines of a failed build or boot usually name its cause.
    const lastLines = error instanceof ClusterError ? error.logTail.map((line) => `  ${line}`) : [];
    return [hint === null ? reason : `${reason}; ${hint}`, ...lastLines];
  });
}

/** Calls `writeRoles` here, or in the image of Minos. */
async function rolesOf(options: RolesOptions, terminal: Terminal): Promise<readonly string[]> {
  const files = [options.file].flat();
  const place = await imageFor([{ files, client: options.client }], terminal);
  if (place === null) {
    const find = (signal: AbortSignal) => writeRoles(options, { signal, onProgress: terminal.err });
    return interruptible(terminal, "removing the services", find);
  }

  const cwd = process.cwd();
  const paths = [...place.paths, { path: cwd, isWritable: false }, { path: dirname(files[0] ?? ""), isWritable: true }];
  const command = { ...place, args: ["init"], cwd, paths, environment: { [rolesVariable]: JSON.stringify(options) } };
  return (await documentFromImage<{ readonly roles: readonly string[] }>(command, terminal)).roles;
}

/** Plans the setup without a compose file. An existing npm project keeps its package.json and tsconfig.json. */
function moduleSetup(directory: string) {
  const isProject = existsSync(join(directory, "package.json"));
  const isInstalled = isInstalledFor(directory);
  const install = isProject ? `npm install --save-dev ${quoted(packageInfo().root)}` : "npm install";

  return {
    templates: ["scaffold"],
    written: new Map(isInstalled || isProject ? [] : projectFiles(directory)),
    steps: [...(isInstalled ? [] : [install]), `${throughNpx} run --plan plan.yaml`],
  };
}

/** The files of a folder in `examples/`, by their paths in it. */
function readTemplates(folder: string): ReadonlyMap<string, string> {
  const root = join(packageInfo().root, "examples", folder);
  const files = readdirSync(root, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(files.map((file) => [relative(root, file), readFileSync(file, "utf8")]));
}

/** Files that make `npm install` set up the command and its types, from this copy of Minos. */
function projectFiles(directory: string): readonly (readonly [string, string])[] {
  const { root } = packageInfo();
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly devDependencies: Readonly<Record<string, string>>;
  };

  const packageName = basename(directory)
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]+/g, "-")
    .replace(/^-+/, "");
  const types = "@types/node";
  const project = {
    name: packageName || "system-under-test",
    private: true,
    type: "module",
    devDependencies: { [types]: manifest.devDependencies[types], "minos-suite": `file:${relative(directory, root)}` },
  };
  const tsconfig = {
    compilerOptions: {
      module: "NodeNext",
      target: "ES2023",
      types: ["node"],
      strict: true,
      noEmit: true,
      skipLibCheck: true,
    },
    include: ["*.mts"],
  };

  const toJson = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;
  return [
    ["package.json", toJson(project)],
    ["tsconfig.json", toJson(tsconfig)],
  ];
}
