import { gateConformance } from "../cluster/testing/gate-conformance.js";
import { createLocalCluster } from "./index.js";

gateConformance("local", createLocalCluster);
