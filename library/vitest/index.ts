// The entry `minos-suite/vitest`: campaigns as tests, and a cluster fixture. Importing this file also adds the matcher
// `toBeValid`, and those of `minos-checker/vitest`.
import { expect } from "vitest";
import "../../extensions/install.js";
import "./add-matchers.js";
import { matchValid } from "./verdict-matcher.js";

declare module "vitest" {
  interface Matchers<R, T> {
    /** Asserts that a run or its verdict is valid, and otherwise tells its story. An unknown verdict fails, even when negated. */
    toBeValid(): R;
  }
}

expect.extend({
  toBeValid(received: unknown) {
    return matchValid(received, this.isNot);
  },
});

export { campaign, type CampaignTests } from "./campaign.js";
export { clusterTest, type ClusterTestOptions } from "./cluster-test.js";
export type { ClusterFixture } from "./cluster-fixture.js";
export type { TestClient } from "./test-client.js";
export type { RunAttachment } from "./attach.js";
export type { HistoryChecker, LinearizableOptions } from "./add-matchers.js";
