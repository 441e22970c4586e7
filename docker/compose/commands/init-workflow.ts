// The workflow for GitHub Actions that `minos init` writes. GitHub reads workflows only at the root of a repository, and
// begins each of their paths there. So the workflow of a project in a subfolder lies outside that project, and names it.
import { existsSync, readFileSync } from "node:fs";
import { join, posix, relative, sep } from "node:path";
import { stringify } from "yaml";
import { isWithin, orElse, packageInfo, repositoryRootOf, upwards } from "../../../common/index.js";
import { artifactPatterns } from "../../../run/index.js";

/** Returns the lines of the steps that make a client ready. `inProject` gives a file's path from the repository's root. */
export type SetUpSteps = (inProject: (path: string) => string) => readonly string[];

const scalar = (text: string): string => stringify(text, { lineWidth: 0 }).trimEnd();

/** What a pull request gets beside the regressions. A search draws other faults each time, and may blame a change for an old bug. */
const hunts = {
  search: { purpose: "hunts for new bugs in the system", options: "--budget 5m" },
  firstDepth: {
    purpose: "breaks each step of an id once, in the application",
    options: "--nemesis first-depth --seed 1 --budget 5m",
  },
};

/** The commands that install the packages of a folder, and Minos from its archive there unless it is one of them. */
function installCommands(directory: string): readonly string[] {
  const lock = orElse(null, () => readFileSync(join(directory, "package-lock.json"), "utf8"));
  if (lock?.includes('"node_modules/minos-suite"') === true) return ["npm ci"];

  const fromArchive = `npm install --no-save --ignore-scripts ./minos-suite-${packageInfo().version}.tgz`;
  return lock === null ? [fromArchive] : ["npm ci", fromArchive];
}

/** The path of the workflow from the project's folder `directory`, and its text. */
export function workflowFor(
  directory: string,
  setUp: SetUpSteps,
  hunt: keyof typeof hunts,
): readonly [path: string, text: string] {
  const root = repositoryRootOf(directory) ?? directory;
  const fromRoot = (path: string): string => relative(root, path).split(sep).join("/") || ".";
  const folder = fromRoot(directory);
  const inProject = (path: string): string => posix.join(folder, path);

  // The packages of a repository may be installed once for all of its folders.
  const hasMinos = (above: string): boolean =>
    isWithin(above, root) && existsSync(join(above, "node_modules", "minos-suite"));
  const packageDirectory = upwards(directory).find(hasMinos) ?? directory;
  const packageFolder = fromRoot(packageDirectory);

  // Each project of a repository gets a workflow of its own.
  const name = folder === "." ? "minos" : `minos-${folder.replaceAll(/[^\p{L}\p{N}_-]+/gu, "-")}`;
  const folderField = (path: string, indent: number): string =>
    path === "." ? "" : `\n${" ".repeat(indent)}working-directory: ${scalar(path)}`;
  const defaults = folder === "." ? "" : `\n    defaults:\n      run:${folderField(folder, 8)}`;
  const install = packageFolder === folder ? "" : `\n        working-directory: ${scalar(packageFolder)}`;
  const uploaded = artifactPatterns.map((pattern) => pattern.replace(/[^!].*/, inProject));

  const text = `# Repeats the regressions, and ${hunts[hunt].purpose} of minos.yaml.
name: ${name}
on: pull_request
permissions:
  contents: read
jobs:
  minos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20${defaults}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
${[...installCommands(packageDirectory).map((command) => `- run: ${command}${install}`), ...setUp((path) => scalar(inProject(path)))].map((line) => `      ${line}`).join("\n")}
      - uses: ${scalar(`./${posix.join(packageFolder, "node_modules/minos-suite")}`)}
        with:${folderField(folder, 10)}
          hunt: ${hunts[hunt].options}
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: minos-results
          # The nodes' own files cannot be masked, so they are left out.
          path: |
${uploaded.map((pattern) => `            ${pattern}`).join("\n")}
`;
  return [relative(directory, join(root, ".github", "workflows", `${name}.yml`)), text];
}
