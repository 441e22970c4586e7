// The committed samples are published, so they must give nothing away about the machine that made them.
import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { changedReport, inflatedReport } from "../tools/screenshots/report-text.js";

const files = [...readdirSync("docs/samples").map((name) => `docs/samples/${name}`), "docs/images/hunt.svg"];

test.each(files)("%s names no temporary folder and nobody's home, not even in its compressed data", (file) => {
  const text = inflatedReport(readFileSync(file, "utf8"));

  // PostgreSQL logs the socket /tmp/.s.PGSQL.5432 of its container, which this pattern leaves alone.
  expect(text.match(/\/(?:tmp|home|root|Users)\/\w[\w./-]*/g)).toBeNull();
});

test("a change of a report reaches the logs in its compressed data", () => {
  const report = readFileSync("docs/samples/etcd-20418.html", "utf8");
  const words = "became leader";

  const changed = changedReport(report, (text) => text.replaceAll(words, "won"));

  expect(report).not.toContain(words);
  expect(inflatedReport(report)).toContain(words);
  expect(inflatedReport(changed)).not.toContain(words);
});
