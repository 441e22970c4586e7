import { gateConformance } from "../testing/gate-conformance.js";
import { createLocalCluster } from "./index.js";

gateConformance("local", createLocalCluster);
