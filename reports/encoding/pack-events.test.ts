import { expect, test } from "vitest";
import { History } from "../../history/index.js";
import { encodePayload } from "../encode-payload.js";
import { PackedHistory } from "./pack-events.js";
import { sampleRun } from "../testing/sample-run.js";

test("a report that was packed while its history grew equals the one from the events", () => {
  const run = sampleRun({ outcome: "stale read", loadSeconds: 12 });
  expect(run.verdict.violations[0]?.operations).not.toHaveLength(0);
  const history = new History();
  const packed = new PackedHistory(history);
  for (const event of run.events) {
    history.append(event);
    if (packed.backlog === 333) packed.catchUp();
  }
  expect(packed.backlog).toBeLessThan(run.events.length);
  expect(Buffer.compare(encodePayload({ ...run, events: packed }), encodePayload(run))).toBe(0);
});
