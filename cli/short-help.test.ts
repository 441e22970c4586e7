// The rules for the help hold for every command and subcommand, so a new one is tested without a change here.
import { describe, expect, test } from "vitest";
import { exitCodes } from "../run/index.js";
import { loadCommands } from "./all-commands.js";
import { programOf, withSubcommands } from "./cli.js";
import { invocationOf } from "./examples.js";
import { commonOptionsOf } from "./short-help.js";
import { createTerminal } from "./terminal.js";
import { perform } from "./testing/perform.js";
import "../extensions/list.js";

const program = programOf(await loadCommands(), { terminal: createTerminal(false), exitCode: exitCodes.valid });
const commands = program.commands.flatMap(withSubcommands).map((command) => [invocationOf(command), command] as const);

/** The names of the options that have a row in a help text. */
const optionsIn = (help: string) => [...help.matchAll(/^ {2}(?:-\w, )?--([\w-]+)/gm)].map(([, name]) => name);

describe.each(commands)("%s", (invocation, command) => {
  const args = invocation.split(" ").slice(1);

  test("--help shows at most eight common options, and points to the others", async () => {
    const common = commonOptionsOf(command);

    const { out } = await perform([...args, "--help"]);

    expect(common, "the command needs a row in short-help.ts").toBeDefined();
    expect(common?.length).toBeLessThanOrEqual(8);
    expect(optionsIn(out)).toEqual([...(common ?? []), "json", "help-all"]);
  });

  test("minos help shows the same text as --help", async () => {
    expect(await perform(["help", ...args])).toEqual(await perform([...args, "--help"]));
  });

  test("--help fits a screen of 24 lines and 80 columns", async () => {
    const { out, code } = await perform([...args, "--help"]);

    expect(out.trimEnd().split("\n").length).toBeLessThanOrEqual(24);
    expect(out).not.toMatch(/^.{81}/m);
    expect(code).toBe(0);
  });

  test("--help-all shows every option that is meant for users", async () => {
    const { out, code } = await perform([...args, "--help-all"]);

    expect(out).toContain(`Usage: ${invocation} [options]`);
    const forUsers = command.options.filter(({ hidden }) => !hidden);
    expect(optionsIn(out)).toEqual(expect.arrayContaining(forUsers.map((option) => option.name())));
    expect(code).toBe(0);
  });
});

test("the help of minos fits 80 columns, and suggests a run that shows a bug", async () => {
  const { out } = await perform(["--help"]);

  expect(out).not.toMatch(/^.{81}/m);
  expect(out).toContain("minos run --mutant M14");
});

test("the help of a hunt says how long it takes by default", async () => {
  expect((await perform(["hunt", "--help"])).out).toMatch(/--budget .*default: 10m/);
});

test("--help names the subcommands", async () => {
  expect((await perform(["ci", "--help"])).out).toMatch(/^ {2}add .*\n {2}renew /m);
});

test("help names a misspelt subcommand, and does not show the help of its parent", async () => {
  const { code, out, err } = await perform(["help", "ci", "ad"]);

  expect([code, out]).toEqual([exitCodes.usage, ""]);
  expect(err).toMatch(/"ad"[^]*\badd\b/);
});
