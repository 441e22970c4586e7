// Runs the roll-back cases on real processes.
import { test } from "vitest";
import { createLocalCluster } from "../cluster/local/index.js";
import { showNoRollBack, showRollBack } from "./testing/roll-back-cases.js";

test("a disk is rolled back, and a system that survives this loses nothing", () => showRollBack(createLocalCluster));
test("a roll-back that was skipped or changed nothing is not confirmed", () => showNoRollBack(createLocalCluster));
