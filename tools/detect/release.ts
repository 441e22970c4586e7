// Builds a release of etcd or NATS with the edits of its table. Go fetches the sources, and none of them is kept in Minos.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { goSourceOf } from "./switches.js";
import { bugsOf, type BugTable, type Edit } from "./table.js";

/** Nodes run as another user and have a /dev/shm of their own, so they need a folder on a disk that all may enter. */
const benchFolder = "/var/tmp/minos-detect-bench";

export interface Release {
  /** The value of MINOS_SYSTEMS with which Minos finds this release in place of the correct one. */
  readonly systemsFolder: string;
  readonly switchFile: string;
}

const go = (cwd: string, ...args: readonly string[]): string =>
  execFileSync("go", args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

/** Builds the release, unless an earlier call has done so for the same table. */
export function releaseWithBugs(table: BugTable): Release {
  const recipe = JSON.stringify([table, goSourceOf("", "")]);
  const systemsFolder = join(benchFolder, createHash("sha256").update(recipe).digest("hex").slice(0, 12));
  const switchFile = join(systemsFolder, "switches");
  const program = join(systemsFolder, table.system, table.version, table.program);

  if (!existsSync(program)) {
    console.error(`building ${table.system} ${table.version} with its bugs, which takes a few minutes`);
    const sources = join(systemsFolder, "sources");
    const mainFolder = copyModules(table, sources);
    for (const edit of table.edits) applyEdit(edit, bugsOf(table).indexOf(edit.bug), sources, switchFile);

    go(mainFolder, "build", "-mod=mod", "-buildvcs=false", "-o", program, ".");
    rmSync(sources, { recursive: true });
  }
  return { systemsFolder, switchFile };
}

/** Returns the folder of the program's module, which then uses the copies of the others. */
function copyModules({ modules }: BugTable, sources: string): string {
  rmSync(sources, { recursive: true, force: true });
  mkdirSync(sources, { recursive: true });
  for (const { shortName, module } of modules) {
    const { Dir: downloaded } = JSON.parse(go(sources, "mod", "download", "-json", module)) as { Dir: string };
    execFileSync("cp", ["-r", "--no-preserve=mode", downloaded, join(sources, shortName)]);
  }

  const [main, ...others] = modules;
  const mainFolder = join(sources, main?.shortName ?? "");
  const goMod = JSON.parse(go(mainFolder, "mod", "edit", "-json")) as { Replace?: { Old: { Path: string } }[] };

  // The module's own replacements point into its repository, which a download does not have.
  for (const { Old } of goMod.Replace ?? []) go(mainFolder, "mod", "edit", `-dropreplace=${Old.Path}`);
  for (const { shortName, module } of others)
    go(mainFolder, "mod", "edit", `-replace=${module.replace(/@.*/, "")}=../${shortName}`);
  return mainFolder;
}

/** An edit stays within its line, so the lines of the other edits keep their numbers. */
function applyEdit({ bug, file, line, find, put }: Edit, id: number, sources: string, switchFile: string): void {
  const path = join(sources, file);
  const text = readFileSync(path, "utf8");
  const lines = text.split("\n");
  const original = lines[line - 1] ?? "";
  const piece = find ?? original.trim();
  if (original.split(piece).length !== 2) throw new Error(`${bug}: line ${line} of ${file} must have "${piece}" once`);

  const code = put
    .replaceAll(/\b(?:old|note)\(/g, `detectOld(${id}, `)
    .replaceAll(/\bon\b/g, `detectOn(${id})`)
    .replaceAll(/\bdiffers\(/g, "detectDiffers(")
    .replaceAll("$", () => piece);
  lines[line - 1] = original.replace(piece, () => code);
  writeFileSync(path, lines.join("\n"));

  const packageName = /^package (\w+)/m.exec(text)?.[1] ?? "";
  writeFileSync(join(dirname(path), "detect_switches.go"), goSourceOf(packageName, switchFile));
}
