import { expect, test } from "vitest";
import { outcomeOfHunt, type HuntRun } from "./hunts.js";
import { readmeWithFinds, yardstickPage } from "./page.js";
import { lackOf, noVerdict, type Result } from "./results.js";

const violated: Result = {
  ...noVerdict,
  row: "etcd-14370",
  date: "",
  machine: "",
  seed: 7,
  valid: false,
  found: ["lost write"],
  foundAfterS: 9,
};

test("only a violation with the bug's symptom, and in time, counts as a find", () => {
  const page = yardstickPage([
    { ...violated, isTheBug: true },
    violated,
    { ...violated, isTheBug: true, foundAfterS: 181 },
  ]);
  expect(page).toContain("| found after 9 s, then another bug (lost write), then missed |");
});

test("the last day's measurements on a later build replace the earlier ones", () => {
  const page = yardstickPage([
    violated,
    { ...violated, again: "1", isTheBug: true },
    { ...violated, again: "2", date: "today", valid: true },
    { ...violated, again: "2", date: "today", found: ["crash"] },
    { ...violated, again: "3", date: "today", isTheBug: true, beside: 1 },
  ]);
  expect(page).toContain("| missed, then another bug (crash), then found after 9 s† |");
});

const run = { valid: false, label: "crash", isTheBug: false, endedAfterS: 30 } as const;
const huntOf = (row: string, runs: readonly HuntRun[]) => ({ row, date: "", machine: "", ...outcomeOfHunt(runs, 600) });
const hunts = [
  huntOf("etcd-20418", [run, { ...run, valid: "unknown" }, { ...run, isTheBug: true, endedAfterS: 90 }]),
  huntOf("etcd-20418", [run]),
  huntOf("nats-6944", [run]),
  huntOf("ratis", [{ ...run, isTheBug: true }]),
];

test("a hunt finds a bug only by its symptom, and the page names each bug that was missed", () => {
  const page = yardstickPage([], hunts);
  expect(page).toContain("3.5.16` | 1 of 2 | 90 s | 4 | 1 | 2 |");
  expect(page.match(/^- \S+ was not found/gm)).toEqual(["- nats-6944 was not found"]);
});

test("runs that end early do not complete half an hour", () => {
  const row = { runs: 1, minutes: 30 };
  expect(lackOf(row, [{ ...violated, underFaultsS: 60 }])).toBe("29 min");
  expect(lackOf(row, [{ ...violated, underFaultsS: 1_800 }])).toBeNull();
});

const find = { ...run, isTheBug: true };

test("the page does not name the build of a result", () => {
  const page = yardstickPage(
    [{ ...violated, commit: "build-a" }],
    [{ ...huntOf("etcd-17529", [find]), recordedIn: "build-b" }],
  );

  expect(page).not.toMatch(/build-[ab]/);
});

test("README counts every hunt of a bug's last build, and no find of an earlier one", () => {
  const readme = readmeWithFinds([
    { ...huntOf("etcd-20418", [find]), commit: "old" },
    { ...huntOf("etcd-20418", [run]), commit: "new" },
    { ...huntOf("etcd-17529", [run]), commit: "new" },
    { ...huntOf("etcd-17529", [find]), commit: "new" },
    { ...huntOf("patroni-2689-hunt", [find]), commit: "old" },
  ]);

  expect(readme).toContain("found 2 of 3 published bugs, and 1 of them in the first hunt.");
});
