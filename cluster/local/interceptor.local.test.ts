import { interceptorConformance } from "../testing/interceptor-conformance.js";
import { createLocalCluster } from "./index.js";

interceptorConformance("local", createLocalCluster);
