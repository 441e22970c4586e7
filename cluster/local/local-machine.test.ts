// Which files that have outlasted a power cut may explain a later failure.
import { expect, test } from "vitest";
import { isLeftoverInTmp } from "./local-machine.js";

test.for([
  ["a file in /tmp that the node has not opened again explains nothing", "/tmp/hsperfdata_db/17", "unobservable", true],
  ["a file in /tmp that the node has opened again may explain a failure", "/tmp/db.lock", "read", false],
  ["a file in /run may explain a failure although it was not opened", "/run/lock/db/mark", "unobservable", false],
] as const)("%s", ([, path, access, isLeftover]) => {
  expect(isLeftoverInTmp({ path, access })).toBe(isLeftover);
});
