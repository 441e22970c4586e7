// A command is in two tables: the summaries for the help, and the loaders of the code.
import { expect, test } from "vitest";
import { exitCodes } from "../run/index.js";
import { loadCommands } from "./all-commands.js";
import { programOf, type Commands } from "./cli.js";
import { examplesOf } from "./examples.js";
import { createTerminal } from "./terminal.js";

const program = (commands: Commands) =>
  programOf(commands, { terminal: createTerminal(false), exitCode: exitCodes.valid });

test("each command of the help has code, and all code has a command in the help", async () => {
  const commands = await loadCommands();
  const described = program(commands).commands.filter((command) => command.description() !== "");
  expect(described.map((command) => command.name()).sort()).toEqual([...commands.keys()].sort());
  expect(program(commands).commands).toHaveLength(commands.size);
});

test("each command has an example that calls it", async () => {
  for (const command of program(await loadCommands()).commands)
    expect(examplesOf(command)[0], command.name()).toMatch(new RegExp(`^minos ${command.name()}( |$)`));
});

test("the help is the same without the code of any command", async () => {
  expect(program(new Map()).helpInformation()).toBe(program(await loadCommands()).helpInformation());
});

test("a name loads only its own command, and an unknown name loads none", async () => {
  expect([...(await loadCommands("logs")).keys()]).toEqual(["logs"]);
  expect((await loadCommands("constructor")).size).toBe(0);
});
