import { expect, test } from "vitest";
import { dueMsIn } from "./events.js";

test.each([
  '{"scheduled_at": 1800000000}',
  '{"scheduledTime":1800000000000}',
  '{"scheduled_for": "2027-01-15 08:00:00"}',
  "/reports?scheduled_at=2027-01-15T09%3A00%3A00%2B01%3A00&page=1",
])("%s names the time for which its work was due", (text) => {
  expect(dueMsIn(text)).toBe(1_800_000_000_000);
});

test.each(['{"sent_at": 1800000000}', '{"last_scheduled_at": 1800000000}', '{"scheduled_at": "2027-01-15"}'])(
  "%s names no such time",
  (text) => {
    expect(dueMsIn(text)).toBeNull();
  },
);
