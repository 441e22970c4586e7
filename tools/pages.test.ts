// Every `minos` command in README and docs/ is valid, and every reference to a page has a target.
import { existsSync, lstatSync, readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { CommanderError, type Command } from "commander";
import { expect, test } from "vitest";
import { parseSeeds } from "../campaign/index.js";
import { exitCodes, throughNpx } from "../run/index.js";
import { parseDuration } from "../common/index.js";
import { loadCommands } from "../cli/all-commands.js";
import { programOf } from "../cli/cli.js";
import { splitAxes } from "../cli/matrix-options.js";
import { optionsFrom } from "../cli/run-options.js";
import { createTerminal } from "../cli/terminal.js";
import { movedPages, pagesIn } from "../site/moved.js";
import { anchorOf } from "../site/pages.js";
import { temporaryFolder } from "../test/testing/minos.js";
import { ownCommitsIn } from "./own-commits.js";
import "../extensions/list.js";

const pages = ["README.md", ...pagesIn("docs").map((name) => `docs/${name}`)];
const textOf = (page: string): string => readFileSync(page, "utf8");
const silent = createTerminal(true);

/** Splits a line like a shell, without comments. */
function argsOf(line: string): readonly string[] {
  const args = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [];
  const comment = args.findIndex((arg) => arg.startsWith("#"));
  return (comment < 0 ? args : args.slice(0, comment)).map((arg) => arg.replaceAll(/['"]/g, ""));
}

/** The `minos` command in a line, alone or after a label such as `rerun`. */
function commandsIn(line: string): readonly string[] {
  return line
    .split(/ && | \| /)
    .flatMap(
      (part) =>
        /^(?:[a-z]+ {2,})?\s*(?:npx --no-install minos|minos|node dist\/cli\/main\.js) (.*)/.exec(part)?.[1] ?? [],
    );
}

const codeBlock = /^```.*\n([^]*?)^```$/gm;

/** Commands to be typed as they are, from blocks of code. */
const typed = (text: string): readonly string[] =>
  [...text.matchAll(codeBlock)].flatMap(([, block = ""]) => block.split("\n")).flatMap(commandsIn);

/** Commands that a sentence names; they may lack arguments. */
const named = (text: string): readonly string[] =>
  [...text.replaceAll(codeBlock, "").matchAll(/`([^`\n]+)`/g)].flatMap(([, code = ""]) => commandsIn(code));

const allCommands = await loadCommands();
const below = (command: Command): readonly Command[] => command.commands.flatMap((one) => [one, ...below(one)]);

/** Why `minos` would refuse these arguments; null if it accepts them. */
async function refusal(line: string): Promise<CommanderError | Error | null> {
  const program = programOf(allCommands, { terminal: silent, exitCode: exitCodes.valid });
  for (const command of below(program)) {
    command.action(() => {
      const given: Readonly<Record<string, unknown>> = command.opts();
      // In a campaign --canary is a switch and takes no value.
      if (["run", "campaign"].includes(command.name())) {
        const { axes, shared } = splitAxes(given);
        optionsFrom({ ...shared, canary: undefined });
        for (const range of axes.seed ?? []) parseSeeds(range);
      }
      for (const option of command.options) {
        const value = given[option.attributeName()];
        if (typeof value !== "string") continue;
        if (option.flags.endsWith("<duration>")) parseDuration(value, option.flags);
      }
    });
  }
  // A command with --junit writes a provisional result before its action, so it gets a folder of its own.
  const before = process.cwd();
  process.chdir(temporaryFolder());
  try {
    await program.parseAsync(["node", "minos", ...argsOf(line)]);
    return null;
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return error instanceof CommanderError && error.exitCode === 0 ? null : error;
  } finally {
    process.chdir(before);
  }
}

const incomplete: ReadonlySet<string> = new Set([
  "commander.missingArgument",
  "commander.missingMandatoryOptionValue",
  "commander.help",
]);

test.each(pages)("%s: every minos command can be run as it is written", async (page) => {
  const text = textOf(page);
  for (const line of typed(text)) expect([line, await refusal(line)]).toEqual([line, null]);
  for (const line of named(text)) {
    const error = await refusal(line);
    const isName = error instanceof CommanderError && incomplete.has(error.code);
    expect([line, isName ? null : error]).toEqual([line, null]);
  }
});

test("a page with a command, an option or a value that does not exist would be noticed", async () => {
  const wrong = [
    "conquer",
    "run --sedes 1",
    "run --time-limit 60",
    "campaign --seed x",
    "hunt --seed 1..1000",
    "replay --on moon",
  ];
  for (const line of wrong) expect(await refusal(line), line).not.toBeNull();
  expect(typed("```sh\nnpx --no-install minos run --seed 1 # again\n```\n")).toEqual(["run --seed 1 # again"]);
});

const pagesWithoutTask: ReadonlySet<string> = new Set(["docs/README.md", "docs/glossary.md"]);

test.each(pages.filter((page) => !pagesWithoutTask.has(page)))("%s begins with a command to be tried", (page) =>
  expect(/^```(.*)$/m.exec(textOf(page))?.[1]).toBe("sh"),
);

/** A page without its blocks of code. */
const proseOf = (page: string): string => textOf(page).replaceAll(codeBlock, "");

function anchorsOf(page: string): ReadonlySet<string> {
  const headings = [...proseOf(page).matchAll(/^#+ (.*)$/gm)].map(([, heading = ""]) => anchorOf(heading));
  return new Set([...headings, ...[...proseOf(page).matchAll(/<a id="([^"]+)"/g)].map(([, id = ""]) => id)]);
}

const foldersOfExtensions = readdirSync("extensions", { withFileTypes: true }).filter((entry) => entry.isDirectory());
const folderPages = [
  ..."campaign checker cluster docker docker/compose history nemesis reports run system system/store test tools workloads".split(
    " ",
  ),
  "extensions/applications/requests",
  ...foldersOfExtensions.map(({ name }) => `extensions/${name}`),
].map((folder) => `${folder}/README.md`);
const allPages = [...pages, "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", ...folderPages];

/** Only links from outside may lead to a page that forwards. */
const hasMoved = (path: string): boolean => dirname(path) === "docs" && basename(path) in movedPages;

const exists = (path: string, anchor?: string): boolean =>
  existsSync(path) && !hasMoved(path) && (anchor === undefined || anchorsOf(path).has(anchor));

const made = new Set(["node_modules", "dist", "results", "coverage", ".cache", ".git"]);
const source = readdirSync(".").filter((name) => !made.has(name));
const isGenerated = (name: string): boolean => ["node_modules", "dist", ".cache", ".temp"].includes(name);
const filesBelow = (path: string): readonly string[] =>
  lstatSync(path).isDirectory()
    ? readdirSync(path).flatMap((name) => (isGenerated(name) ? [] : filesBelow(join(path, name))))
    : [path];
const files = source.flatMap(filesBelow);

test("every page and heading that a message, a comment or an example names exists", () => {
  const references = files
    .filter((path) => /\.(?:[cm]?[jt]sx?|ya?ml|py|go|sh|[ch]|md|schema\.json)$/.test(path))
    .flatMap((path) =>
      [...textOf(path).matchAll(/(?<!\w\/)(docs\/[\w-]+\.md)(?:#([\w-]+))?/g)].map(([, page = "", anchor]) => ({
        path,
        page,
        anchor,
      })),
    );
  expect(references.length).toBeGreaterThan(100);
  expect(references.filter(({ page, anchor }) => !exists(page, anchor))).toEqual([]);
});

test("the page for agents has at most 8 KB", () => {
  expect(Buffer.byteLength(textOf("docs/agents.md"))).toBeLessThanOrEqual(8_000);
});

test("the index leads to every page", () => {
  const index = textOf("docs/README.md");
  expect(pages.filter((page) => !index.includes(`](${basename(page)})`))).toEqual(["README.md", "docs/README.md"]);
});

test.each(files.filter((path) => path.endsWith(".md")))("%s: every link leads to a file and a heading", (page) => {
  const lost = [...proseOf(page).matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = ""]) => {
    if (/^https?:/.test(link)) return [];
    const [path = "", anchor] = link.split("#");
    const target = path === "" ? page : join(dirname(page), path);
    return exists(target, anchor) ? [] : [link];
  });
  expect(lost).toEqual([]);
});

test("no page names a commit of Minos, and that of another project is written as owner/repository@hash", () => {
  const named = files
    .filter((path) => path.endsWith(".md"))
    .flatMap((page) => ownCommitsIn(textOf(page)).map((hash) => `${page}: ${hash}`));
  expect(named).toEqual([]);
});

test.each(allPages)("%s: every file and folder of the source that it names exists", (page) => {
  const named = [...proseOf(page).matchAll(/`([\w.-]+\/[\w./-]*)`/g)].map(([, path = ""]) => path);
  expect(named.filter((path) => source.includes(path.split("/")[0] ?? "") && !existsSync(path))).toEqual([]);
});

// npm has another package with the name `minos`, and anybody could publish one under our names.
test("no command in a page, an example or a message can fetch a package in place of Minos", () => {
  const fetching =
    /\b(?:npx|bunx|dlx|npm (?:exec|x|i|install|add))(?: +(?!--no-install)-\S*)* +minos(?:-suite|-checker)?(?![\w-])/;
  const shown = files.filter(
    (path) => /\.(?:[cm]?[jt]sx?|ya?ml|py|go|sh|md)$/.test(path) && !path.endsWith(".test.ts"),
  );
  expect(shown.filter((path) => fetching.test(textOf(path)))).toEqual([]);
  const commands = ["npx -y minos run", "npm i -D minos-suite", `${throughNpx} run`, "npm i ./minos-suite-0.1.0.tgz"];
  expect(commands.map((command) => fetching.test(command))).toEqual([true, true, false, false]);
});
