import { expect, test } from "vitest";
import { folderWith } from "../../cli/testing/perform.js";
import { exitCodes } from "../../run/index.js";
import "../../extensions/maelstrom/extension.js";

test.each([
  [[], "to test a system that already runs, without faults, add --nemesis none"],
  [["--nemesis", "kill"], "add --compose FILE or --system NAME"],
  [["--nemesis", "none", "--on", "local"], "--on local needs a system to start"],
  [["--system", "store", "--on", "simulation"], "cannot be used in a simulation"],
  [["--program", "node.py"], "--program cannot be combined with --client"],
])("--client with %j is refused before it starts", async (args, message) => {
  const { code, err } = await folderWith({}).minos("run", "--client", "never-started", ...args);
  expect([code, err]).toEqual([exitCodes.usage, expect.stringContaining(message)]);
});

test("the client of a stored plan is code", async () => {
  const { minos } = folderWith({ "plan.json": JSON.stringify({ client: "theirs" }) });
  const { code, err } = await minos("run", "--plan", "plan.json");
  expect([code, err]).toEqual([exitCodes.usage, expect.stringContaining("would run code with your rights: theirs")]);
});
