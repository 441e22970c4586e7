// What the parts of `npm run bench -- programs` share.
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageInfo } from "../../common/index.js";

export interface Bench {
  /** For the part's programs and runs. */
  readonly folder: string;
  /** The arguments after the part's name. */
  readonly args: readonly string[];
  /** Measures, unless an earlier call of the command has. The result must be JSON. */
  readonly once: <T>(name: string, measure: () => T | Promise<T>) => Promise<T>;
}

export interface Part {
  readonly title: string;
  /** Returns the result in Markdown. */
  measure(bench: Bench): Promise<string>;
}

const { root } = packageInfo();
const raft = join(root, "examples/maelstrom/raft");

export const raftBugs = Object.keys(JSON.parse(readFileSync(join(raft, "bugs.json"), "utf8")) as object);

/** Writes the Raft node with this bug, or with "none", into the folder. Returns its path. */
export function raftMutant(bug: string, folder: string): string {
  const path = join(folder, `${bug}.cjs`);
  const mutate = join(raft, "mutate.cjs");
  execFileSync(process.execPath, [mutate, bug, path]);
  return path;
}

/** Runs the built `minos` to its end. */
export const minos = (...args: readonly (string | number)[]) =>
  spawnSync(process.execPath, [join(root, "dist/cli/main.js"), ...args.map(String)], {
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });

/** Runs the built `minos`, and throws at another exit code. The time includes its start and its nodes. */
export function timed(args: readonly (string | number)[], exitCodes: readonly number[]) {
  const command = [process.execPath, join(root, "dist/cli/main.js"), ...args.map(String)];
  const options = { encoding: "utf8", maxBuffer: 2 ** 28, env: { ...process.env, LC_ALL: "C" } } as const;
  const { status, stdout, stderr } = spawnSync("bash", ["-c", 'time -p "$@"', "bash", ...command], options);
  const [, user, system] = /user (\S+)\nsys (\S+)\n$/.exec(stderr) ?? [];
  if (!exitCodes.includes(status ?? -1))
    throw new Error(`minos ${args.join(" ")} ended with ${status}: ${stdout.slice(0, 2_000)}${stderr}`);
  return { status, stdout, processorS: Number(user) + Number(system) };
}

/** A Markdown table. */
export const table = (head: readonly string[], rows: readonly (readonly (string | number)[])[]): string =>
  [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
