// A command refuses a file that is too large or endless, and does not run out of memory.
import { expect, test } from "vitest";
import { tickAtEachClockRead } from "../test/testing/clock.js";
import { expectLargeFileRefused, withLargeFile } from "./testing/large-file.js";
import { folderWith } from "./testing/perform.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";

test.each(["check small.edn --transaction-order", "run --plan", "campaign", "campaign --plan"])(
  "minos %s refuses a line of 600 MB, and names the file and the limit",
  (command) => expectLargeFileRefused(command),
);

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
