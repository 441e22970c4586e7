import { test } from "vitest";
import { createLocalCluster } from "../../../cluster/local/index.js";
import { showMemberChanges } from "./testing/member-cases.js";

test("processes are added, removed and replaced", () => showMemberChanges(createLocalCluster));
