// The entry `minos-suite/vitest`: campaigns as tests, and a cluster fixture. Importing this file also adds the matchers
// of `minos-checker/vitest`.
import "../../extensions/install.js";
import "./add-matchers.js";

export { campaign, type CampaignTests } from "./campaign.js";
export { clusterTest, type ClusterTestOptions } from "./cluster-test.js";
export type { ClusterFixture } from "./cluster-fixture.js";
export type { TestClient } from "./test-client.js";
export type { RunAttachment } from "./attach.js";
export type { HistoryChecker, LinearizableOptions } from "./add-matchers.js";
