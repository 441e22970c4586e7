// The fields of minos.yaml are the defaults of a command's options. A command must never test another system unnoticed.
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { expect, onTestFinished, test, vi } from "vitest";
import { packageInfo } from "../common/index.js";
import { batchVariable, exitCodes } from "../run/index.js";
import { loadCommands } from "./all-commands.js";
import { createTerminal } from "./terminal.js";
import { folderWith, perform } from "./testing/perform.js";

const commands = await loadCommands();
const project = { "minos.yaml": "compose: c.yml\nclient: ./client\nsettings: A=1\nrate_per_s: 20\n" };

/** The options with which the action of a command would begin, in a folder with these files. */
async function optionsOf(files: Readonly<Record<string, string>>, name: string, ...args: readonly string[]) {
  const before = process.cwd();
  process.chdir(folderWith(files).cwd);
  onTestFinished(() => process.chdir(before));

  const command = new Command(name);
  const terminal = { ...createTerminal(true), err: () => undefined };
  commands.get(name)?.(command, { terminal, exitCode: exitCodes.valid });
  await command.action(() => undefined).parseAsync(args, { from: "user" });
  return command.opts();
}

test.each(["run", "hunt", "campaign", "check-system"])("minos %s takes its system from minos.yaml", async (name) => {
  expect(await optionsOf(project, name)).toMatchObject({ compose: "c.yml", client: "./client", set: "A=1" });
});

test("a field is parsed as its option would be", async () => {
  expect(await optionsOf(project, "hunt")).toMatchObject({ rate: 20 });
});

test("check-system gets the module of minos.yaml, although it has no --system", async () => {
  expect(await optionsOf({ "minos.yaml": "system: ./a.mjs" }, "check-system")).toMatchObject({ system: "./a.mjs" });
});

test("an option overrides its field, but --set adds to the settings", async () => {
  const options = await optionsOf(project, "run", "--compose", "other.yml", "--set", "B=2");

  expect(options).toMatchObject({ compose: "other.yml", client: "./client", set: "A=1,B=2" });
});

test("a plan without a system adds to minos.yaml, and its own fields win", async () => {
  const options = await optionsOf({ ...project, "plan.yaml": "rate_per_s: 5" }, "run", "--plan", "plan.yaml");

  expect(options["compose"]).toBe("c.yml");
  expect(options["rate"]).toBeUndefined();
});

test.each([
  ["run", "--system", "etcd"],
  ["run", "--mutant", "M14"],
  ["run", "--plan", "plan.yaml"],
  ["run", "--plan", "download/plan.json"],
  ["hunt", "--resume", "latest"],
  ["check-system", "etcd"],
])("minos %s %s tests something else, and gets nothing from minos.yaml", async (name, ...args) => {
  const plans = { "plan.yaml": "system: etcd", "download/plan.json": '{"settings": "B=2"}' };

  const options = await optionsOf({ ...project, ...plans }, name, ...args);

  expect([options["compose"], options["client"], options["set"]]).toEqual([undefined, undefined, undefined]);
});

test("a run of a hunt has only the options that the hunt gives it", async () => {
  vi.stubEnv(batchVariable, "1");
  onTestFinished(() => void vi.unstubAllEnvs());

  expect((await optionsOf(project, "run"))["compose"]).toBeUndefined();
});

test.each([
  ["a misspelt field", "system: etcd\nclinet: x", "minos.yaml: clinet"],
  ["no system", "nodes: 3", "minos.yaml names no system"],
  ["a field without an option", "system: etcd\nfaults: []", "only fields that are also options"],
  ["the roles of pods", "x-minos: {}", "rename it to kubernetes.minos.yaml"],
])("a minos.yaml with %s is refused", async (_, content, message) => {
  const { code, err } = await folderWith({ "minos.yaml": content }).minos("hunt");

  expect(code).toBe(exitCodes.usage);
  expect(err).toContain(message);
});

test("in a folder below the project, a bare command does not test the included store", async () => {
  const { cwd } = folderWith(project);
  mkdirSync(join(cwd, "app"));

  const { code, err } = await perform(["hunt"], join(cwd, "app"));

  expect(code).toBe(exitCodes.usage);
  expect(err).toContain("there is ../minos.yaml");
});

const composeText = "services:\n  db: { image: db }\n";
const manifestText = "apiVersion: apps/v1\nkind: StatefulSet\n";
const signs: readonly (readonly [name: string, text: string])[] = [
  ...["minos.yml", "Minos.yaml", ".minos.yaml", "minos.json", "minos.config.yaml", "minos.yaml.txt", ".minosrc"].map(
    (name) => [name, "system: etcd"] as const,
  ),
  ["mnios.yaml", project["minos.yaml"]],
  ["compose.yaml", composeText],
  ["stack.yml", composeText],
  ["docker/docker-compose.dev.yml", composeText],
  ["compose.minos.yml", "x-minos: {}"],
  ["db.yaml", manifestText],
  ["k8s/db.yaml", manifestText],
];

test.each(signs)(
  "beside %s, and in a folder below, no command tests the included store by default",
  async (name, text) => {
    const { cwd } = folderWith({ [name]: text, "src/main.py": "", "night.yaml": "matrix: { seed: 1..2 }" });

    for (const folder of [cwd, join(cwd, "src")])
      for (const command of ["run", "hunt", "campaign", "check-system"]) {
        const { code, err } = await perform([command], folder);
        expect({ code, err }).toEqual({ code: exitCodes.usage, err: expect.stringContaining(name) });
      }
    expect((await perform(["campaign", "night.yaml", "--dry-run"], cwd)).code).toBe(exitCodes.usage);
  },
);

test.each(["--system store", "--mutant M14"])("beside a compose file, %s names the included store", async (option) => {
  const options = await optionsOf({ "compose.yaml": composeText }, "run", ...option.split(" "));

  expect(options["system"]).toBe("store");
});

test("a repository is no part of the project above it, and files of other tools are no project", async () => {
  const others = { "clone/.git": "", "clone/.travis.yml": composeText, "clone/minos.log": "x", "clone/minos.json": "" };
  const { cwd } = folderWith({ "compose.yaml": composeText, ...others });

  const { code, err } = await perform(["hunt", "--dry-run"], join(cwd, "clone"));

  expect(code, err).toBe(exitCodes.valid);
});

test.each(["backend", "services/api"])(
  "in a repository whose project is in %s, no other folder tests the included store by default",
  async (part) => {
    const { cwd } = folderWith({ ".git": "", [`${part}/minos.yaml`]: project["minos.yaml"], "web/main.js": "" });

    for (const folder of [cwd, join(cwd, "web")]) {
      const { code, err } = await perform(["hunt", "--dry-run"], folder);
      expect({ code, err }).toEqual({ code: exitCodes.usage, err: expect.stringContaining(`${part}/minos.yaml`) });
    }
  },
);

test("a clone of Minos tests the included store", async () => {
  const { code, err } = await perform(["campaign", "--dry-run"], packageInfo().root);

  expect(code, err).toBe(exitCodes.valid);
});

test.each([
  [{ "minos.yml": "consistency: regular" }, ["--compose", "c.yml"], "rename it to minos.yaml"],
  [{ ...project, "minos.yml": "consistency: regular" }, [], "move its content into minos.yaml"],
])("a misnamed project file is refused even if the system is known", async (files, args, advice) => {
  const { code, err } = await folderWith(files).minos("run", ...args);

  expect(code).toBe(exitCodes.usage);
  expect(err).toContain(advice);
});

test("a run names its system on the terminal and in its JSON", async () => {
  const { minos } = folderWith({});
  const args = "run --on simulation --nodes 3 --nemesis none --time-limit 1s --seed 1".split(" ");

  expect((await minos(...args)).out).toMatch(/^system +the included store$/m);
  expect(JSON.parse((await minos(...args, "--json")).out)).toMatchObject({ system: "the included store" });
});

test("in a project, a campaign file without a system does not test the included store", async () => {
  const { minos } = folderWith({ ...project, "night.yaml": "matrix: { seed: 1..2 }" });

  const { code, err } = await minos("campaign", "night.yaml", "--dry-run");

  expect(code).toBe(exitCodes.usage);
  expect(err).toContain("no system to test was given");
});

test("a command names the fields that it does not use", async () => {
  const { minos } = folderWith({ "minos.yaml": "system: store\nupgrade_to: next" });

  expect((await minos("hunt", "--dry-run")).err).toContain("does not use these fields of minos.yaml: upgrade_to");
});

test("--set does not hide the settings of a stranger's plan from the check for its code", async () => {
  const own = { compose: "c.yml", client: "./client" };
  const files = {
    "minos.yaml": JSON.stringify(own),
    "download/plan.json": JSON.stringify({ ...own, settings: "B=2" }),
  };

  const { err } = await folderWith(files).minos("run", "--plan", "download/plan.json", "--set", "A=1");

  expect(err).toContain("would run code with your rights");
});

test("the next command repeats a typed --set, and no other field of minos.yaml", async () => {
  const { minos } = folderWith({ "minos.yaml": "system: store\non: simulation\nsettings: snapshot-every=50\n" });

  const { out, err } = await minos("run", "--dry-run", "--set", "bug=M14");

  expect(out, err).toMatch(/^next +minos run --set snapshot-every=50,bug=M14$/m);
});
