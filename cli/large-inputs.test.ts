// The large files of these tests are sparse, so they cost no disk space.
import { truncateSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tickAtEachClockRead } from "../test/testing/clock.js";
import { folderWith } from "./testing/perform.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";

function withLargeFile(bytes: number, start = "") {
  const { cwd, minos } = folderWith({ "large.json": start, "small.edn": "{:type :ok, :value [[:w 1 1]]}\n" });
  truncateSync(join(cwd, "large.json"), bytes);
  return (command: string) => minos(...command.split(" "));
}

test.each(["check small.edn --transaction-order", "run --plan", "run --mutant", "campaign", "campaign --plan"])(
  "minos %s refuses a line of 600 MB, and names the file and the limit",
  async (command) => {
    const { code, out, err } = await withLargeFile(600e6)(`${command} ./large.json`);
    expect(out + err).toMatch(/large\.json[^]*larger than the limit of \d+ MiB/);
    expect(code).toBe(254);
  },
);

test.each(["plume", "awdit"])("a file of %s is read whatever its size, but not an endless line", async (format) => {
  const { code, out, err } = await withLargeFile(5e9)(`check --format ${format} large.json`);
  expect([code, out + err]).toEqual([254, expect.stringContaining("line 1 is larger than the limit of 32 MiB")]);
});

test("minos check stops reading endless zeros", async () => {
  const { code, out, err } = await folderWith({}).minos("check", "/dev/zero");
  expect([code, out + err]).toEqual([254, expect.stringContaining("limit of 32 MiB")]);
});

test.each(["run --plan", "campaign"])("minos %s stops reading an endless device", async (command) => {
  const { code, out, err } = await folderWith({}).minos(...command.split(" "), "/dev/zero");
  expect([code, out + err]).toEqual([254, expect.stringContaining("limit of 4 MiB")]);
});

test("an error quotes only the ends of a long token", async () => {
  const { out, err } = await withLargeFile(1e5, "{:type 1")("check large.json");
  expect(out + err).toContain("is not a number");
  expect((out + err).length).toBeLessThan(5000);
});

test.each([
  ["{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value nil}\n"],
  ["{:process 0, :type :ok, :value [[:r 1 nil]]}\n"],
])("the time budget also ends the reading of a file: case %#", async (lines) => {
  const { minos } = folderWith({ "long.edn": lines.repeat(30_000) });
  tickAtEachClockRead(2);
  const { code, err } = await minos("check", "long.edn", "--checker-time", "1ms");
  expect([code, err]).toEqual([2, expect.stringContaining("reading did not end within 1 ms")]);
});
