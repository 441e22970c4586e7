// Runs the executor's cases on real processes behind the built-in proxy.
import { createLocalCluster } from "../cluster/local/index.js";
import { executorCases } from "./testing/executor-cases.js";

executorCases("a local cluster", createLocalCluster);
