// With --json every command prints exactly one document, however it ends.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { commandsOfExtensions } from "./extension.js";
import { perform } from "./testing/perform.js";
import "../system/extension.js";
import "../docker/compose/extension.js";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "minos-cli-"));
  writeFileSync(join(folder, "system.mts"), "");
});
afterAll(() => rmSync(folder, { recursive: true }));

const textOf = (out: string): string => (JSON.parse(out) as { readonly text: string }).text;

/** Arguments that parse, but that the command must refuse. */
const refused: Readonly<Record<string, readonly string[]>> = {
  run: ["--plan", "missing.yaml"],
  campaign: ["missing.yaml"],
  hunt: ["--system", "missing"],
  replay: ["missing.json"],
  shrink: ["missing"],
  check: ["missing.edn"],
  report: ["missing"],
  trace: ["missing"],
  logs: ["missing"],
  systems: ["missing"],
  init: ["FOLDER"],
  doctor: ["too many"],
  maelstrom: ["echo", "--program", "./missing"],
  merge: ["missing.json"],
  ci: ["--regressions", "missing"],
  clean: ["--older", "never"],
};

test("`systems` names each system's settings and how to install it", async () => {
  const { out, code } = await perform(["systems", "etcd"]);
  expect(out).toContain("reads=linearizable|serializable");
  expect(out).toContain("apt-get install etcd-server");
  expect(code).toBe(0);
});

test("`systems NAME` gives the command that installs a version", async () => {
  expect((await perform(["systems", "zookeeper"])).out).toMatch(/minos systems zookeeper --install [\d.]+\n/);
});

test("`systems --install` without a system is refused, and lists nothing", async () => {
  expect(await perform(["systems", "--install", "etcd"])).toMatchObject({ code: 254, out: "" });
});

test("`systems NAME` says which faults the system takes, and why not the others", async () => {
  const text = (await perform(["systems", "etcd"])).out.replaceAll(/\s+/g, " ");
  expect(text).toMatch(/faults kill, /);
  expect(text).toMatch(/unsupported duplicate-requests \(the system does not say/);
  const { systems } = JSON.parse((await perform(["systems", "zookeeper", "--json"])).out) as Record<string, unknown>;
  const packetLoss = { local: expect.stringContaining("share one network") as string, docker: null };
  expect(systems).toMatchObject([
    { faults: { "clock-jump": { local: null, docker: null }, "packet-loss": packetLoss } },
  ]);
});

test("every command of the base is in the table of this file", async () => {
  const { out, code } = await perform(["--help", "--json"]);
  const names = [...textOf(out).matchAll(/^ {2}([a-z]+) /gm)].map(([, name]) => name);
  const added = commandsOfExtensions().map(({ name }) => name);
  expect(new Set(names)).toEqual(new Set([...Object.keys(refused), ...added, "help"]));
  expect(code).toBe(0);
});

test.each(Object.entries(refused))("minos %s %j --json: bad usage is its one document", async (command, rest) => {
  const args = [command, ...rest.map((arg) => arg.replace("FOLDER", folder))];
  const wrong = await perform([...args, "--json"]);
  const unknown = await perform([...args, "--frobnicate", "--json"]);
  const help = await perform([command, "--help", "--json"]);
  expect([wrong.code, unknown.code, help.code]).toEqual([254, 254, 0]);
  if (command !== "check") expect(JSON.parse(wrong.out)).toMatchObject({ error: { code: "usage" } });
  expect(JSON.parse(unknown.out)).toMatchObject({ error: { code: "usage" } });
  expect(textOf(help.out)).toContain("--json");
});

test("minos alone shows its help on standard error and says what is missing", async () => {
  const { code, out, err } = await perform(["--json"]);
  expect([code, JSON.parse(out)]).toEqual([254, { error: expect.objectContaining({ message: "name a command" }) }]);
  expect(err).toContain("Exit codes: 0 valid, 1 violation, 2 unknown, 254 bad usage, 255 crash.");
});

test("help names a misspelt command, and suggests the right one", async () => {
  const { code, err } = await perform(["help", "shrnk"]);
  expect([code, err]).toEqual([254, expect.stringMatching(/unknown command 'shrnk'\s+\(Did you mean shrink\?\)/)]);
});

test("without --json standard output stays empty when a command fails", async () => {
  expect(await perform(["report", "missing"])).toMatchObject({ code: 254, out: "" });
});
