// Runs the `minos` commands of README and docs/ in a shell, as they are written and in their order.
// Each page gets a project with the files that the pages assume. Slow commands run at night.
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { isNightly } from "./testing/cases.js";
import { isolateCleaning, temporaryFolder } from "./testing/minos.js";

/** Commands that cannot run as written. tools/pages.test.ts checks their options. */
const notRun: readonly (readonly [command: RegExp, why: string])[] = [
  [/ bisect | --base /, "needs a history of commits: bisect-command and attribution tests"],
  [/ merge /, "needs the shards of a campaign: shards and campaign-resume tests"],
  [/ serve\b/, "runs until Ctrl-C: serve test"],
  [/ ci add store\/latest/, "needs a run of the reader's own bug: tests of regressions"],
  [/--search-time 60m|--freeze-for 30m/, "takes up to an hour"],
];

/** These start clusters, search, or need the result of such a command. */
const slow = / (run(?! --help)|campaign(?!.*--dry-run)|hunt|replay|trace|check-system|ci(?! --only))\b|--png/;

/**
 * These use a planted bug, a lie, a faulty example, or the run with a violation from the template.
 */
const mayViolate =
  /--mutant|--set |--system-version|--canary \w|shelf\.js|node\.js --nemesis|primary-backup|store\/latest| (check|replay|report|triage)( |$)/;

/**
 * A shrunk schedule is too short to be valid on a real cluster, so it is unknown or a violation.
 */
const mayBeUnknown = / replay .* --on local/;

const pages = ["README.md", ...readdirSync("docs").flatMap((name) => (name.endsWith(".md") ? [`docs/${name}`] : []))];

function commandsOf(page: string): readonly string[] {
  return [...readFileSync(page, "utf8").matchAll(/^```sh\n([^]*?)^```$/gm)]
    .flatMap(([, block = ""]) => block.split("\n").map((line) => line.replace(/ +#.*/, "")))
    .filter((line) => /^(cd \S+ && )?npx minos /.test(line));
}

const runsNow = (command: string): boolean =>
  !notRun.some(([pattern]) => pattern.test(command)) && (isNightly || !slow.test(command));

/** Only the lookup by npx is left out; package.e2e.test.ts covers it. */
function shell(command: string, cwd: string): Promise<{ readonly code: unknown; readonly text: string }> {
  const script = command.replaceAll("npx minos", '"$0" "$1"');
  const words = ["-c", script, process.execPath, resolve("dist/cli/main.js")];
  return new Promise((done) => {
    execFile("sh", words, { cwd, maxBuffer: 1 << 28 }, (error, out, err) =>
      done({ code: error === null ? 0 : error.code, text: `${command}\n${out.slice(-2_000)}\n${err}` }),
    );
  });
}

/** A starved run tells the reader to run it again, and so does this. */
async function unstarved(command: string, cwd: string, tries = 5): ReturnType<typeof shell> {
  const ended = await shell(command, cwd);
  const isStarved = ended.code === 2 && /^next +run it again while nothing else/m.test(ended.text);
  return isStarved && tries > 1 ? unstarved(command, cwd, tries - 1) : ended;
}

const template = mkdtempSync(join(tmpdir(), "minos-pages-"));
afterAll(() => rmSync(template, { recursive: true }));

beforeAll(async () => {
  mkdirSync(join(template, "node_modules"));
  symlinkSync(resolve("."), join(template, "node_modules/minos-suite"));
  for (const folder of ["examples", "regressions"]) cpSync(folder, join(template, folder), { recursive: true });
  cpSync("docs/examples", template, { recursive: true });
  const run = await shell("npx minos run --mutant M15 --nodes 3 --keys 2 --seed 1", template);
  expect(run.code, run.text).toBe(1);
  const copies = {
    "history.edn": "test/histories/public-reports/04-keyed-one-timeout.edn",
    "history.jsonl": "test/histories/unknown-outcomes/forked.jsonl",
    "recorded.edn": "test/histories/public-reports/21-timeout-told-as-fail.edn",
    "etcd.log": "test/histories/public-reports/12-jepsen-gmt.log",
  };
  for (const [name, from] of Object.entries(copies)) cpSync(from, join(template, name));
});

test.each(pages.filter((page) => commandsOf(page).some(runsNow)))(
  "the commands of %s work",
  { timeout: 1_800_000 },
  async (page) => {
    const cwd = temporaryFolder();
    cpSync(template, cwd, { recursive: true, verbatimSymlinks: true });
    if (!isNightly) isolateCleaning();
    for (const command of commandsOf(page).filter(runsNow)) {
      const { code, text } = await unstarved(command, cwd);
      const allowed = [0, ...(mayViolate.test(command) ? [1] : []), ...(mayBeUnknown.test(command) ? [2] : [])];
      expect.soft(allowed, text).toContain(code);
    }
  },
);

test.each(notRun)("a page still has the command %s, which %s", (pattern) => {
  expect(pages.flatMap(commandsOf).some((command) => pattern.test(command))).toBe(true);
});
