// A command or an option that was removed says in one line what replaces it.
import { expect, test } from "vitest";
import { folderWith, perform } from "./testing/perform.js";

const powerCuts =
  "--synced-copies was removed: use --nemesis power-cut, which also checks the trace of flushes (docs/faults.md#power-cuts)";
const gitBisect = "minos bisect was removed: use git bisect run around minos replay (docs/debug.md#find-the-commit)";

test.each([
  ["bisect results/latest --good v1.2", gitBisect],
  ["help bisect", gitBisect],
  [
    "serve --port 0",
    "minos serve was removed: minos report results writes one page that lists all runs (docs/hunt.md#browse-your-runs)",
  ],
  [
    "triage",
    "minos triage was removed: minos report results writes one page that groups all finds (docs/hunt.md#browse-your-runs)",
  ],
  ["run --system etcd --synced-copies", powerCuts],
  ["campaign --synced-copies=on", powerCuts],
])("minos %s is refused with its substitute", async (line, message) => {
  expect(await perform(line.split(" "))).toEqual({ code: 254, out: "", err: `minos: ${message}\n` });
});

test("a plan with the field of a removed option is refused with its substitute", async () => {
  const { minos } = folderWith({ "old.yaml": "synced_copies: on" });

  const { code, err } = await minos("run", "--plan", "old.yaml");

  expect([code, err]).toEqual([254, `minos: old.yaml: ${powerCuts}\n`]);
});

test("the help names nothing that was removed", async () => {
  expect((await perform(["--help"])).out).not.toMatch(/bisect|serve|triage/);
  expect((await perform(["run", "--help-all"])).out).not.toContain("synced");
});
