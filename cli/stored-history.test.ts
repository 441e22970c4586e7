// The files of a run agree with the history that it has judged in memory.
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { maxBytesOf } from "../history/index.js";
import { faults, run, simulation, store, workloads, type Test } from "../library/index.js";
import { readStoredVerdict, silentObserver, storeVerdict, type RunObserver } from "../run/index.js";
import { folderWith } from "./testing/perform.js";
import "../system/extension.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";
import "../extensions/simulation/extension.js";

const short: Test = {
  system: await store(),
  on: simulation(),
  workload: workloads.register,
  nemesis: faults("none"),
  nodes: 3,
  seed: 1,
  load: { timeLimitMs: 1_000, ratePerS: 30, keys: 1, concurrency: 3 },
};
const { signal } = new AbortController();

test("a history file that was changed during the run gives no verdict", async () => {
  const { cwd } = folderWith({});
  const files = (name: string) =>
    readdirSync(cwd, { recursive: true, encoding: "utf8" }).filter((file) => file.endsWith(name));
  const observer: RunObserver = {
    ...silentObserver,
    progress({ phase }) {
      if (phase !== "check") return;
      const file = join(cwd, files("history.jsonl")[0] ?? "");
      writeFileSync(file, readFileSync(file, "utf8").replace('"thread":1', '"thread":2'));
    },
  };
  await expect(run(short, { results: cwd, signal, observer })).rejects.toThrow("was changed while the run wrote it");
  expect(files("verdict.json")).toEqual([]);
});

test("report --edn writes the run's history.edn, and only a huge verdict is stored without its orders", async () => {
  const { cwd, minos } = folderWith({});
  const { directory, verdict } = await run(short, { results: cwd, signal });
  expect(await minos("report", directory.path, "--edn", "out/again.edn")).toMatchObject({ code: 0, err: "" });
  expect(statSync(directory.ednFile).size).toBeGreaterThan(1_000);
  expect(readFileSync(join(cwd, "out/again.edn"), "utf8")).toBe(readFileSync(directory.ednFile, "utf8"));

  const ordersIn = ({ checkers }: Pick<typeof verdict, "checkers">) =>
    checkers.flatMap(({ keys = [] }) => keys.map((key) => key.linearization));
  expect(ordersIn(verdict)).toEqual([expect.arrayContaining([0, 1])]);
  expect(ordersIn(readStoredVerdict(directory))).toEqual(ordersIn(verdict));
  storeVerdict(directory, { ...verdict, counts: { ...verdict.counts, operations: 10_000_001 } });
  expect(ordersIn(readStoredVerdict(directory))).toEqual([null]);
});

test("a history that is too long for a string is checked and reported again", async () => {
  const defaults = { ...maxBytesOf };
  onTestFinished(() => void Object.assign(maxBytesOf, defaults));
  Object.assign(maxBytesOf, { text: 1_000 });
  const args = "run --on simulation --nodes 3 --nemesis none --time-limit 1s --rate 30 --keys 1 --seed 1 --explain";
  const { minos } = folderWith({});
  for (const command of [args, "check results/latest --explain", "report results/latest"])
    expect(await minos(...command.split(" "))).toMatchObject({ code: 0 });
});
