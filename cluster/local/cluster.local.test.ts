// Runs the cluster conformance suite on local processes behind the built-in proxy. The nightly run
// adds the other way to watch processes, shared addresses and a real Toxiproxy.
import { describe, test } from "vitest";
import { portableSystem, procSystem } from "../index.js";
import { clusterConformance, sharingConformance } from "../testing/cluster-conformance.js";
import { companionConformance } from "../testing/companion-conformance.js";
import { createLocalCluster } from "./index.js";
import { isNightly } from "../../test/testing/cases.js";
import { leftoversOf } from "./testing/leftovers.js";
import { hasToxiproxyServer } from "./testing/toxiproxy-server.js";

const leftovers = (runId: string) => Promise.resolve(leftoversOf(runId));

const systems = { ...(process.platform === "linux" && { "/proc": procSystem }), "ps and lsof": portableSystem };

describe.each(Object.entries(systems).slice(0, isNightly ? undefined : 1))("with %s", (_, os) => {
  const create: typeof createLocalCluster = (options) => createLocalCluster({ ...options, os });
  clusterConformance("local behind the built-in proxy", create, { leftovers });
  if (isNightly) clusterConformance("local with shared addresses", create, { leftovers, of: sharingConformance });
  companionConformance(create);
});

if (isNightly && hasToxiproxyServer()) {
  const create: typeof createLocalCluster = (options) => createLocalCluster({ ...options, toxiproxy: "PATH" });
  clusterConformance("local behind toxiproxy-server", create, { leftovers });
  clusterConformance("toxiproxy-server with shared addresses", create, { leftovers, of: sharingConformance });
} else if (isNightly)
  describe("local behind toxiproxy-server", () => test.skip("there is no toxiproxy-server on PATH"));
