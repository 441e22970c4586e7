// Which options of NATS the thresholds of a run stand for.
import { expect, test } from "vitest";
import { password } from "../../cluster/index.js";
import { jetStreamOptionsOf, streamOptionsOf } from "./thresholds.js";

test("the servers and the streams each get only their own options", () => {
  const thresholds = { groups: 8, encryption: 1, compression: 1, "catch-up-window-kb": 2, "sync-every-s": 5 };

  expect(jetStreamOptionsOf(thresholds)).toEqual({ key: password, max_outstanding_catchup: 2048, sync_interval: "5s" });
  expect(streamOptionsOf(thresholds)).toEqual({ compression: "s2" });
});
