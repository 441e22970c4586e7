import { test } from "vitest";
import { createDockerCluster } from "../../../docker/index.js";
import { describeWithDocker } from "../../../docker/testing/require-docker.js";
import { showMemberChanges } from "./testing/member-cases.js";

await describeWithDocker("membership changes in containers", () => {
  test("containers are added, removed and replaced", () => showMemberChanges(createDockerCluster));
});
