// Tests what the source of a compose file answers without reading that file, and which options it refuses.
import { expect, test } from "vitest";
import { campaignOf, cellTitle } from "../../campaign/index.js";
import { commandOnFile, sourceOf } from "../../plan/index.js";
import { folderWith } from "../../cli/testing/perform.js";
import { exitCodes } from "../../run/index.js";

const titles = (value: unknown): readonly string[] => campaignOf(value).cells.map(cellTitle);

test("the source names the file, the client and the module as code", () => {
  const choice = { system: "./mine.mjs", client: "./c", compose: "c.yaml" };

  const { commands, paths } = sourceOf(choice);

  expect([...commands, ...Object.values(paths)]).toEqual(["./c", "c.yaml", "./mine.mjs"]);
  expect(commandOnFile("minos replay", "a", choice)).toBe("minos replay a --allow-code");
});

test("the source makes the paths of the file and of the module relative", () => {
  const relocated = sourceOf({ system: "/repo/a.mjs", compose: "/c.yaml" }).relocate("/repo");

  expect(relocated).toEqual({ system: "./a.mjs", compose: "./../c.yaml" });
});

test("a compose file takes the module of a workload", () => {
  expect(sourceOf({ compose: "c.yaml", workload: "./seats.mjs" }).commands).toEqual(["./seats.mjs"]);
});

test("a compose file is refused together with a program", async () => {
  await expect(sourceOf({ compose: "c.yaml", program: "node.js" }).load()).rejects.toThrow(/^--program/);
});

test("a matrix varies the settings of a compose file, whose backend and workloads only its run knows", () => {
  const plan = { compose: "compose.yml", client: "python3 client.py", on: "compose" };
  const matrix = { settings: ["READS=stale", "IMAGE=db:2"], seed: "1..2" };
  const exclude = [{ settings: "READS=stale", seed: 2 }];
  expect(titles({ plan, matrix, exclude })).toEqual(["READS=stale seed 1", "IMAGE=db:2 seed 1", "IMAGE=db:2 seed 2"]);
});

test("the compose file of a stored plan is code", async () => {
  const { minos } = folderWith({ "plan.json": JSON.stringify({ compose: "theirs" }) });
  const { code, err } = await minos("run", "--plan", "plan.json");
  expect([code, err]).toEqual([exitCodes.usage, expect.stringContaining("would run code with your rights: theirs")]);
});
