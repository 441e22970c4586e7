import { expect, test } from "vitest";
import { isolationLevels } from "./isolation.js";
import { isolationLevelNamed, whyNoLevel } from "./level-names.js";

test("a level is found by its own name and by Elle's, however Elle writes it", () => {
  expect(isolationLevels.map(isolationLevelNamed)).toEqual(isolationLevels);
  expect(["strong-serializable", ":PL-SS", "PL-2", "PL-2.99", "PL-2+"].map(isolationLevelNamed)).toEqual([
    "strict-serializable",
    "strict-serializable",
    "read-committed",
    "repeatable-read",
    null,
  ]);
});

test("a level that Minos lacks comes with the nearest ones", () => {
  expect(whyNoLevel(":PL-CS")).toMatch(/does not have .* the nearest are read-committed and repeatable-read$/);
  expect(whyNoLevel("acid")).toContain("known are read-uncommitted,");
});
