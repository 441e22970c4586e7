// minos init: writes a working description, client and plan, and a toy server for users to replace.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { Command } from "commander";
import { isInstalledFor, makeFolder, packageInfo, quoted, UsageError } from "../../run/index.js";
import type { Session } from "../cli.js";

export function registerInit(program: Command, session: Session): void {
  program
    .command("init")
    .description("write the files to test your own system: a description, a client, a plan and a toy server to replace")
    .argument("[directory]", "where to write the files; existing files are never overwritten", ".")
    .action((path: string) => {
      const { terminal } = session;
      const directory = resolve(path);
      if (existsSync(directory) && !statSync(directory).isDirectory())
        throw new UsageError(`${path} is not a folder`, "name a folder; it need not exist");
      const scaffold = scaffoldFiles();
      const existing = [...scaffold.keys()].filter((file) => existsSync(join(directory, file)));
      if (existing.length > 0)
        throw new UsageError(
          `${path} has ${existing.join(", ")} already; nothing was written`,
          "give a directory without them",
        );
      // Leave an existing project unchanged.
      const isProject = existsSync(join(directory, "package.json"));
      const isInstalled = isInstalledFor(directory);
      const files = new Map([...scaffold, ...(isInstalled || isProject ? [] : projectFiles(directory))]);
      for (const [file, content] of files) {
        const target = join(directory, file);
        makeFolder(dirname(target));
        // Never overwrite a file, even one created since the check.
        writeFileSync(target, content, { flag: "wx" });
        terminal.out(`wrote    ${join(path, file)}`);
      }
      const below = relative(process.cwd(), directory);
      const install = isProject ? [`npm install --save-dev ${quoted(packageInfo().root)}`] : ["npm install"];
      const steps = [
        ...(below === "" ? [] : [`cd ${quoted(below)}`]),
        ...(isInstalled ? [] : install),
        "npx minos run --plan plan.yaml",
      ];
      terminal.out(`\ntry it   ${steps.join(" && ")}`);
      terminal.out(
        `then     replace server/ by your system, step by step: ${join(packageInfo().root, ownSystemGuide)}`,
      );
      terminal.document({ directory, files: [...files.keys()], next: steps });
    });
}

const ownSystemGuide = join("docs", "own-system.md");

function scaffoldFiles(): ReadonlyMap<string, string> {
  const scaffold = join(packageInfo().root, "examples", "scaffold");
  const files = readdirSync(scaffold, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(files.map((file) => [relative(scaffold, file), readFileSync(file, "utf8")]));
}

/** Files that make `npm install` set up `npx minos` and its types, from this copy of Minos. */
function projectFiles(directory: string): readonly (readonly [string, string])[] {
  const { root } = packageInfo();
  const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly devDependencies: Readonly<Record<string, string>>;
  };
  const types = "@types/node";
  const project = {
    name:
      basename(directory)
        .toLowerCase()
        .replaceAll(/[^a-z0-9-]+/g, "-")
        .replace(/^-+/, "") || "system-under-test",
    private: true,
    type: "module",
    devDependencies: { [types]: manifest.devDependencies[types], "minos-suite": `file:${relative(directory, root)}` },
  };
  const settings = {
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
  const text = (value: object): string => `${JSON.stringify(value, null, 2)}\n`;
  return [
    ["package.json", text(project)],
    ["tsconfig.json", text(settings)],
  ];
}
