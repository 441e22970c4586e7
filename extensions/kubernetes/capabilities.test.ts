// The capabilities of pods enter through the extension, and no backend has to list or to refuse them.
import { expect, test } from "vitest";
import { capabilitiesOf, nodeNames, type Cluster } from "../../cluster/index.js";
import { tinySystem } from "../../test/tiny-system/description.js";

const clusterWith = (more: object) => ({ nodes: nodeNames(3), processes: {}, ...more }) as Cluster;

test("a cluster without pods lacks their capabilities, and the reason names the option", () => {
  const capabilities = capabilitiesOf(clusterWith({}), tinySystem());

  expect(capabilities["replace-pods"]).toEqual({ able: false, reason: "only a run with --kubernetes has pods" });
});

test("a cluster with pods has their capabilities although its list does not name them", () => {
  const capabilities = capabilitiesOf(clusterWith({ pods: {}, capabilities: ["kill"] }), tinySystem());

  expect(capabilities["replace-pods"]).toEqual({ able: true });
});
