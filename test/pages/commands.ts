// Finds the `minos` commands of README and docs/, and decides which test runs each of them. Slow commands run at night.
// A command must end with exit code 0, unless its comment names another: `# exit code 1: a stale read`.
import { readFileSync } from "node:fs";
import { pagesIn } from "../../site/moved.js";
import { isNightly } from "../testing/cases.js";

/** Commands that cannot run as written. tools/pages.test.ts checks their options. */
export const notRun: readonly (readonly [command: RegExp, why: string])[] = [
  [/ shrink /, "takes many real runs: shrink test"],
  [/ init --(test|compose) /, "needs the reader's compose file: tests of init"],
  [
    /^minos (check-system|hunt|hunt --budget \w+|hunt --no-keep-going|ci|ci add)$/,
    "needs the reader's minos.yaml: cli/project-defaults.test.ts, and the first tutorial in the only-docker test",
  ],
  [/ --set BUG=| --compose compose\.yaml/, "needs Docker and images: compose-examples and only-docker tests"],
  [/ --nemesis matrix /, "needs the reader's application in Docker: test/requests/cells.docker.test.ts"],
  [/^minos doctor$/, "depends on the machine: doctor test"],
  [/ --kubernetes deploy/, "needs the reader's manifests and cluster: extensions/kubernetes/source.test.ts"],
  [/ --context kind-test/, "needs a cluster: extensions/kubernetes/examples.docker.nightly.test.ts"],
  [/ --client "python3 client\.py" --nemesis none/, "needs the reader's system and client: client test"],
  [/ merge /, "needs the shards of a campaign: shards and campaign-resume tests"],
  [/ ci add results\/(campaigns\/)?latest/, "needs a run of the reader's own bug: tests of regressions"],
  [/ campaign --on docker .* --seed 1\.\.2$/, "needs a patched clone: tutorial.test.ts shows that its bug is M13"],
  [/ ci --regressions system\/store\/regressions$/, "is a step of .ci/run"],
  [/ systems \w+ --install\b/, "downloads a server: install test"],
  [/ --system-version 3\.5\.16$/, "needs an old etcd: `npm run screenshots` runs it, and checks its symptom"],
];

/** A slow command starts clusters, searches, or needs the result of such a command. */
const slow =
  / (run(?! --help)|maelstrom|campaign(?!.*--dry-run)|hunt|replay|trace|check-system|ci(?! --only))\b|--png|^node /;

/** The examples in commands.md are those of the help, which name files of the reader. tools/pages.test.ts checks their options. */
const guides = pagesIn("docs").filter((name) => name !== "commands.md");
const pages = ["README.md", ...guides.map((name) => `docs/${name}`)];

export interface Promised {
  readonly page: string;
  readonly command: string;
  readonly code: number;
}

function promisesOf(page: string): readonly Promised[] {
  return [...readFileSync(page, "utf8").matchAll(/^```sh\n([^]*?)^```$/gm)]
    .flatMap(([, block = ""]) => block.split("\n"))
    .map((line) => line.replace(/^npm ci && npx --no-install /, ""))
    .filter((line) => /^(cd \S+ && )?minos |^node examples\/maelstrom\//.test(line))
    .map((line) => ({
      page,
      command: line.replace(/ +#.*/, ""),
      code: Number(/ #.*exit code (\d+)/.exec(line)?.[1] ?? 0),
    }));
}

export const promises = pages.flatMap(promisesOf);

/** What several pages promise runs once. Later commands need the files of `init`, and each page replays its own file. */
const isRepeat = (promised: Promised): boolean =>
  !/ (init|replay) /.test(promised.command) &&
  promises.find(({ command, code }) => command === promised.command && code === promised.code) !== promised;

const due = promises
  .filter((promised) => !isRepeat(promised))
  .filter(({ command }) => !notRun.some(([pattern]) => pattern.test(command)))
  .filter(({ command }) => isNightly || !slow.test(command));

export const commandsOf = (page: string): readonly Promised[] => due.filter((promised) => promised.page === page);

/** Each group of pages has a test file of its own, so that it can run without the others. */
type Group = "quick" | "hunts" | "systems" | "store";

function groupOf(page: string): Group {
  const slowCommands = commandsOf(page).filter(({ command }) => slow.test(command));

  if (slowCommands.length === 0) return "quick";
  if (slowCommands.some(({ command }) => command.includes(" hunt "))) return "hunts";
  return slowCommands.some(({ command }) => command.includes(" --system ")) ? "systems" : "store";
}

export const pagesOf = (group: Group): readonly string[] =>
  pages.filter((page) => commandsOf(page).length > 0 && groupOf(page) === group);
