// Prints how often Minos guesses the right roles in other people's compose files and manifests.
//
//   npx tsx tools/guessed-roles.ts FOLDER
//
// FOLDER/expected.yaml says what is right. Write it by reading, before the first run. Each key is the path
// OWNER/REPOSITORY/FILE below the folder, and each pattern is a regular expression for whole names of services:
//
//   me/db/compose.yml: { serve: ['db\d', lb], faults: 'db\d', alone: 'init|ui' }
//
// The servers must be exactly those of one pattern in `serve`. At least `faults` get faults, and `alone` get nothing.
// For a compose file, the built `minos init` and `minos run --dry-run` run on a copy, and without an engine, so that they
// start no stranger's code.
//
// A key that names a folder stands for the manifests in it, which are read with every consent. The patterns are then for
// the names of pods. `known` lists pods that Minos must foresee, because it may overlook those of an operator.
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { parse } from "yaml";
import "../extensions/install.js";
import { messageOf } from "../common/index.js";
import { readManifests } from "../extensions/kubernetes/manifests/read.js";
import { consents } from "../extensions/kubernetes/manifests/types.js";
import { table } from "./table.js";

interface Expected {
  readonly serve: readonly string[];
  readonly faults: string;
  readonly alone?: string;
  readonly known?: readonly string[];
}

type Guess =
  | { readonly names: readonly string[]; readonly nodes: readonly string[]; readonly servers: readonly string[] }
  | { readonly refusal: string };

const [folder = "."] = process.argv.slice(2);
const files = parse(readFileSync(join(folder, "expected.yaml"), "utf8")) as Readonly<Record<string, Expected>>;
const copy = mkdtempSync(join(tmpdir(), "minos-roles-"));
cpSync(folder, copy, { recursive: true });

function minos(path: string, ...args: readonly string[]) {
  const cwd = dirname(join(copy, path));
  const env = { ...process.env, PWD: cwd, DOCKER_HOST: `unix://${join(copy, "no-engine")}` };
  const all = [resolve("dist/cli/main.js"), ...args, "--compose", basename(path), "--json"];
  const { stdout } = spawnSync(process.execPath, all, { cwd, env, encoding: "utf8" });
  return JSON.parse(stdout) as { nodes: string[]; servers: string[]; error?: { message: string } };
}

function guessOfComposeFile(path: string): Guess {
  const written = minos(path, "init");
  const { nodes, servers, error } = written.error === undefined ? minos(path, "run", "--dry-run") : written;
  if (error !== undefined) return { refusal: error.message };
  const own = parse(readFileSync(join(copy, dirname(path), "compose.minos.yml"), "utf8")) as {
    readonly "x-minos": Readonly<Record<string, readonly string[]>>;
  };
  return { nodes, servers, names: [...new Set(Object.values(own["x-minos"]).flat())].toSorted() };
}

function guessOfManifests(path: string): Guess {
  try {
    const { nodes, servers, reasons } = readManifests([join(copy, path)], { allow: consents });
    return { nodes, servers, names: [...reasons.keys()].toSorted() };
  } catch (error) {
    return { refusal: messageOf(error) };
  }
}

/** The cells "accepted" and "roles right". */
function judged(path: string, { serve, faults, alone = "", known = [] }: Expected): readonly string[] {
  const guess = statSync(join(copy, path)).isDirectory() ? guessOfManifests(path) : guessOfComposeFile(path);
  if ("refusal" in guess) return [`no: ${guess.refusal.replaceAll(copy, "")}`, ""];

  const { names, nodes, servers } = guess;
  const matching = (pattern: string) => names.filter((name) => new RegExp(`^(?:${pattern})$`).test(name));
  const problems = Object.entries({
    overlooks: known.filter((name) => !names.includes(name)),
    "clients for": serve.some((one) => matching(one).join() === servers.toSorted().join()) ? [] : servers,
    "no faults for": matching(faults).filter((name) => !nodes.includes(name)),
    "faults for": matching(alone).filter((name) => nodes.includes(name)),
  }).flatMap(([what, list]) => (list.length === 0 ? [] : `${what} ${list.join(", ")}`));
  return ["yes", problems.length === 0 ? "yes" : `no: ${problems.join("; ")}`];
}

const rows = Object.entries(files).map(([path, expected]) => {
  const parts = path.split("/");
  return [parts.slice(0, 2).join("/"), parts.slice(2).join("/"), ...judged(path, expected)];
});
rmSync(copy, { recursive: true });
const count = (column: number): number => rows.filter((row) => row[column] === "yes").length;
console.log(table(["repository", "path", "accepted", "roles right"], rows));
console.log(`\nOf ${rows.length} files, ${count(2)} are accepted, and ${count(3)} get the right roles.`);
