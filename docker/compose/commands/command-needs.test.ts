// Shows that a compose file is found wherever a command may name it, so that such a command can move into the image.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { loadCommands } from "../../../cli/all-commands.js";
import { programOf } from "../../../cli/cli.js";
import { createTerminal } from "../../../cli/terminal.js";
import { composeTestsOf } from "./command-needs.js";

const compose = resolve("examples/compose/payments/compose.yaml");
const client = "python3 client.py";
const found = [{ files: [compose], client, settings: {}, loadedFiles: [] }];

async function commandOf(name: string, ...args: readonly string[]) {
  const program = programOf(await loadCommands(name), { terminal: createTerminal(false), exitCode: 0 });
  const command = program.commands.find((candidate) => candidate.name() === name) ?? program;
  command.args = command.parseOptions([...args]).operands;
  return command;
}

const testsOf = async (name: string, ...args: readonly string[]) => composeTestsOf(await commandOf(name, ...args));

function fileWith(content: object): string {
  const file = join(temporaryFolder(), "test.json");
  writeFileSync(file, JSON.stringify(content));
  return file;
}

test.each(["run", "hunt", "campaign", "check-system"])("minos %s starts the file of --compose", async (name) => {
  expect(await testsOf(name, "--compose", compose, "--client", client)).toEqual(found);
});

test("a plan file and the options together name a compose test", async () => {
  expect(await testsOf("run", "--plan", fileWith({ compose }), "--client", client)).toEqual(found);
});

test("a campaign file names a compose test", async () => {
  const campaign = fileWith({ name: "night", plan: { compose, client }, matrix: { seed: "1..2" } });

  expect(await testsOf("campaign", campaign)).toEqual(found);
});

test("a test of another system never needs the image", async () => {
  expect(await testsOf("run", "--system", "etcd")).toEqual([]);
});

test("the modules of a plan file and each list of known bugs belong to the test", async () => {
  const plan = fileWith({ compose, client, workload: "../w/w.mjs" });

  const tests = await testsOf("run", "--plan", plan, "--known-bugs", "../a.yaml,../b.yaml");

  expect(tests).toMatchObject([{ loadedFiles: ["../w/w.mjs", "../a.yaml", "../b.yaml"] }]);
});
