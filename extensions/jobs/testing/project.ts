// A project in which the scripts of `minos jobs` run against stubs of minos, npx and docker.
import { spawnSync } from "node:child_process";
import { chmodSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { folderWith } from "../../../cli/testing/perform.js";

export const night = "# $(HOME) ${{ x }}\nname: night\nplan: { on: local }\nmatrix: { seed: 1..1000 }\n";
/** Records its arguments, and ends with the next of $CODES. */
const stub = `#!/bin/sh
printf '%s\\t' "$@" >>calls; echo END >>calls
code=$(echo "$CODES " | cut -d ' ' -f "$(grep -c 'END$' calls)")
exit "\${code:-0}"
`;

/** A folder with the campaign `night.yaml` and these files. `run` runs a script there, and returns its calls of the stubs. */
export function project(files: Readonly<Record<string, string>> = {}) {
  const stubs = { "bin/minos": stub, "bin/npx": stub, "bin/docker": stub };
  const { cwd, minos } = folderWith({ "night.yaml": night, ...stubs, ...files });
  for (const path of Object.keys(stubs)) chmodSync(join(cwd, path), 0o755);
  const jobs = (...args: readonly string[]) => minos("jobs", ...args);
  const run = (script: string, variables: Readonly<Record<string, string>>) => {
    const env = { PATH: `${cwd}/bin:${process.env["PATH"]}`, ...variables };
    const { status } = spawnSync("sh", ["-c", script], { cwd, env, stdio: "ignore" });
    const calls = readFileSync(join(cwd, "calls"), "utf8").split("\tEND\n").slice(0, -1);
    rmSync(join(cwd, "calls"));
    return { status, calls: calls.map((call) => call.split("\t")) };
  };
  return { cwd, minos, jobs, run };
}
