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
  expect(page).toContain("| 1 of 3 | 9 s (7) | 2 violated (lost write) | 3.5.6: – | – |");
});

test("the last day's measurements on a later build have a cell of their own", () => {
  const page = yardstickPage([
    { ...violated, again: "1", isTheBug: true },
    { ...violated, again: "2", date: "today", valid: true },
    { ...violated, again: "2", date: "today", found: ["crash"] },
    { ...violated, again: "3", date: "today", isTheBug: true, beside: 1 },
  ]);
  expect(page).toContain(
    "| 0 of 0 | – | – | 3.5.6: – | missed, then another bug (crash), then found after 9 s† (today) |",
  );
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
  expect(page).toContain("3.5.16` | 1 of 2 | 90 s | 4 | 1 | 2 crash |");
  expect(page.match(/^- \S+ was not found/gm)).toEqual(["- nats-6944 was not found"]);
});

test("runs that end early do not complete half an hour", () => {
  const row = { runs: 1, minutes: 30 };
  expect(lackOf(row, [{ ...violated, underFaultsS: 60 }])).toBe("29 min");
  expect(lackOf(row, [{ ...violated, underFaultsS: 1_800 }])).toBeNull();
});

test("README shows the last measurement of each bug, and counts as found only those with their symptom", () => {
  const on = (day: number, row: string): Result => ({ ...violated, row, again: "1", date: `2026-12-${day}` });
  const readme = readmeWithFinds(
    [
      { ...on(10, "patroni-2689"), isTheBug: true },
      on(11, "patroni-2689"),
      { ...on(12, "etcd-13766"), valid: true },
      { ...on(12, "etcd-13766"), isTheBug: true },
    ],
    [...hunts, { ...huntOf("etcd-20418", [run]), date: "2026-12-12" }],
  );
  expect(readme).toContain(
    "measured on or after 2026-12-11. Hunts of five minutes, which get no hint, found 0 of 1 bugs.",
  );
  expect(readme).toContain("faults for 2 other bugs, and runs with these faults found 1 of them");
  expect(readme).toContain("20418) | a hunt | found in 0 of 1 hunt |");
  expect(readme).toContain("13766) | faults designed for it | missed, then found after 9 s |");
  expect(readme).toContain("2689) | faults designed for it | another bug (lost write) |");
});
