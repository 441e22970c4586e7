// Shows which miss dates a lost write. Reports and shrinking look for the cause in the faults before that time.
import { expect, test } from "vitest";
import { WrittenOnceChecker } from "./written-once-checker.js";

type Read = readonly [atS: number, key: string, isFound: boolean];

/** The time in seconds of the lost write that these reads of one node show. */
function lossAtS(mayLag: boolean, reads: readonly Read[]): number {
  const checker = new WrittenOnceChecker(mayLag, null, true);
  checker.lostFromNs = 100e9;
  for (const [atS, key, isFound] of reads) {
    const written = { key, value: 7, acknowledgedNs: 0, followsDiskError: false };
    checker.take({ written, reader: "n1", callNs: atS * 1e9, output: isFound ? 7 : null });
  }

  const loss = checker.check({}).violations.find((violation) => violation.class === "lost write");
  return (loss?.timeNs ?? NaN) / 1e9;
}

const lateKeyAndVanishedKey: readonly Read[] = [
  [1, "old", true],
  [30, "new", false],
  [50, "old", false],
  [100, "new", false],
  [100, "old", false],
];

test("if reads must be current, a loss dates from the first miss", () => {
  expect(lossAtS(false, lateKeyAndVanishedKey)).toBe(30);
});

test("if a node may lag, a loss dates from the value that has vanished", () => {
  expect(lossAtS(true, lateKeyAndVanishedKey)).toBe(50);
});

test("a lag from which the node has caught up does not date a later loss", () => {
  const reads: readonly Read[] = [
    [1, "key", false],
    [2, "key", true],
    [60, "key", false],
    [100, "key", false],
  ];

  expect(lossAtS(true, reads)).toBe(60);
});
