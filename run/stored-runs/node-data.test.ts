// The workflows upload what Minos has masked, and nothing that a node has written.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { isUploaded } from "../../test/verdicts/artifact.js";
import { artifactPatterns } from "./node-data.js";

const run = "results/hunts/1/run-0001/2";

test.each(["report.html", "nodes/n1/log.txt", "nodes/data/status.jsonl", "services/db/log.txt"])(
  "%s is uploaded",
  (path) => {
    expect(isUploaded(`${run}/${path}`)).toBe(true);
  },
);

test.each(["nodes/n1/data/wal/0", "nodes/n1/core", "nodes/n1/data/nodes/0/log.txt", "frozen/n1/data/wal"])(
  "%s is not uploaded",
  (path) => {
    expect(isUploaded(`${run}/${path}`)).toBe(false);
  },
);

test.each(["examples/workflows/pull-request.yml", "docs/ci.md"])("%s has the same patterns", (path) => {
  expect(readFileSync(path, "utf8").replaceAll(/^ +/gm, "")).toContain(`path: |\n${artifactPatterns.join("\n")}\n`);
});
