// minos init: writes the files for a first test of the user's own system, all or none, and never overwrites one.
//
// The command writes a module that describes a toy server, which the user then replaces with the real system. An
// extension that finds its own sort of system, such as a compose file, plans another `Setup` and has that written.
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { Command } from "commander";
import {
  entriesBelow,
  isInstalledInImage,
  isWithin,
  orUsageError,
  packageInfo,
  UsageError,
  writeAtomically,
} from "../../common/index.js";
import { projectFile } from "../../plan/index.js";
import { isInstalledFor, makeFolder, quoted, throughNpx } from "../../run/index.js";
import type { Session } from "../cli.js";
import type { Terminal } from "../terminal.js";
import { allOrNone, contentOf, isTaken } from "./init-files.js";
import { planProjectFile, type ProjectFields } from "./init-project-file.js";

/** What `minos init` writes, and what it tells the user to do next. */
export interface Setup {
  /** The folders in `examples/` whose files are copied. */
  readonly templates: readonly string[];
  /** The generated files, by their paths. */
  readonly written: ReadonlyMap<string, string>;
  /** The fields for minos.yaml, unless a template brings that file. */
  readonly defaults?: ProjectFields;
  /** The commands for the user to run next. */
  readonly steps: readonly string[];
  /** Present if the user has no client yet: the values of --test, each with its meaning. */
  readonly tests?: Readonly<Record<string, string>> | undefined;
  /** Present if the user's own files start the system. */
  readonly project?: {
    /** The page in `docs/` that explains the next steps, unless that depends on a choice that is still open. */
    readonly guide: string | undefined;
    /** The written file that has TODOs, if any. */
    readonly source: string | undefined;
    /** The file that `findRoles` writes, if any. */
    readonly rolesFile?: string;
    /** Finds the roles of the system's parts, and returns the lines to print. It is called before any other file is written. */
    findRoles(writesFiles: boolean): Promise<readonly string[]>;
  };
}

export function registerInit(command: Command, session: Session): void {
  command
    .description(
      "Write the files for a first test of your own system. Among them is minos.yaml, from which the other commands learn what to test.\n\nWith a compose file, Minos writes down which services get faults and which get clients. To learn that, it starts the services once if their images are on this machine. It can also write a client for you to complete, and a GitHub workflow. With --kubernetes, it writes the roles and the client for manifests, and starts nothing. Without either, it writes a system module in JavaScript and a toy server, which you replace with your system step by step.",
    )
    .argument("[directory]", "The folder to write the files to. Minos never overwrites a file.", ".")
    .action((path: string) => performInit(path, session.terminal, moduleSetup));
}

/** Writes a setup into the folder `path`. `planSetup` gets the absolute path of that folder, which need not exist. */
export async function performInit(
  path: string,
  terminal: Terminal,
  planSetup: (directory: string) => Setup | Promise<Setup>,
): Promise<void> {
  const directory = resolve(path);
  if (existsSync(directory) && !statSync(directory).isDirectory())
    throw new UsageError(`${path} is not a folder`, "name a folder; it need not exist");

  const setup = await planSetup(directory);
  const { project, tests } = setup;
  const templates = setup.templates.flatMap((folder) => [...readTemplates(folder)]);
  const files = new Map([...templates, ...setup.written]);
  // A file with the same content may be left from an `init` that was killed.
  const missing = [...files].filter(([file, content]) => contentOf(join(directory, file)) !== content);
  const assertNoneExists = (): void => {
    const existing = missing.map(([file]) => file).filter((file) => isTaken(join(directory, file)));
    if (existing.length === 0) return;

    const message = `${path} has ${existing.join(", ")} already; nothing was written`;
    throw new UsageError(message, "move these files away, or name another folder, as in: minos init my-test");
  };
  assertNoneExists();

  const writeProjectFile = setup.defaults && planProjectFile(path, setup.defaults);
  const writeFiles = (): readonly string[] => {
    for (const [file, content] of missing) {
      makeFolder(dirname(join(directory, file)));
      writeAtomically(join(directory, file), content);
    }
    return [...missing.map(([file]) => `wrote    ${join(path, file)}`), ...(writeProjectFile?.() ?? [])];
  };

  const roles = await allOrNone(project?.rolesFile === undefined ? [] : [resolve(project.rolesFile)], async () => {
    const found = (await project?.findRoles(files.size > 0)) ?? null;
    // The search for roles takes a while, in which the user may have created one of the files.
    assertNoneExists();

    const paths = [...missing.map(([file]) => file), projectFile].map((file) => join(directory, file));
    const written = await allOrNone(paths, async () => orUsageError("nothing was written", writeFiles));
    for (const line of [...(found ?? []), ...written]) terminal.out(line);
    return found;
  });

  const relativeDirectory = relative(process.cwd(), directory);
  const steps = relativeDirectory === "" ? setup.steps : [`cd ${quoted(relativeDirectory)}`, ...setup.steps];
  const docs = docsFolder();
  if (project === undefined) {
    terminal.out(`\ntry it   ${steps.join(" && ")}`);
    terminal.out(`then     replace server/ by your system, step by step: ${join(docs, "system-module.md")}`);
  } else {
    terminal.out(project.source ? `\nfill in  the TODOs of ${join(path, project.source)}` : "");
    for (const line of tests === undefined ? [] : choiceLines(tests)) terminal.out(line);
    for (const [index, step] of steps.entries()) {
      const label = index === 0 ? "then" : "";
      terminal.out(`${label.padEnd(8)} ${step}`);
    }
    if (project.guide !== undefined) terminal.out(`if stuck ${join(docs, project.guide)}`);
  }
  terminal.out(`agents   ${join(docs, "agents.md")}`);

  const names = [...files.keys(), ...(setup.defaults ? [projectFile] : [])];
  terminal.document({ directory, files: names, roles, tests, next: steps });
}

const choiceLines = (tests: Readonly<Record<string, string>>): readonly string[] => [
  "client   No client is written yet. Choose the TEST that fits your system:",
  ...Object.entries(tests).map(([name, meaning]) => `           ${name.padEnd(9)} ${meaning}`),
];

/** The folder of the docs that came with this Minos. Its path is relative if Minos is installed in the project. */
function docsFolder(): string {
  if (isInstalledInImage()) return "docs";

  const docs = join(packageInfo().root, "docs");
  return isWithin(docs, process.cwd()) ? relative("", docs) : docs;
}

/** Plans the setup of a module. An existing npm project keeps its package.json and tsconfig.json. */
export function moduleSetup(directory: string): Setup {
  const isProject = existsSync(join(directory, "package.json"));
  const isInstalled = isInstalledFor(directory);
  const install = isProject ? `npm install --save-dev ${quoted(packageInfo().root)}` : "npm install";

  return {
    templates: ["scaffold"],
    written: new Map(isInstalled || isProject ? [] : projectFiles(directory)),
    steps: [...(isInstalled ? [] : [install]), `${throughNpx} run`],
  };
}

/** The files of a folder in `examples/`, by their paths in it. */
function readTemplates(folder: string): ReadonlyMap<string, string> {
  const root = join(packageInfo().root, "examples", folder);
  const files = entriesBelow(root)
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
      target: "ES2025",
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
