import { expect, test } from "vitest";
import { tinySystem } from "../test/tiny-system/description.js";
import { capabilitiesOf, assertCapable } from "./capabilities.js";
import { partOf, type Cluster } from "./cluster.js";
import { nodeNames } from "./names.js";

const clusterWith = (more: object = {}) => ({ nodes: nodeNames(3), processes: {}, ...more }) as Cluster;
const ableOn = (cluster: Cluster, system = tinySystem()) =>
  Object.entries(capabilitiesOf(cluster, system)).flatMap(([name, { able }]) => (able ? name : []));

test("a cluster with only processes refuses the faults of all other parts, and names the part", () => {
  const system = { ...tinySystem(), repeatsRequests: false };
  expect(ableOn(clusterWith(), system)).toEqual([
    "kill",
    "terminate",
    "pause",
    "client-death",
    "break-connections",
    "put-keys",
    "replace-leader",
    "lose-majority",
  ]);
  expect(() => assertCapable(clusterWith(), system, "kill", "cut-drop")).toThrow(
    '"cut-drop": this backend does not support such faults',
  );
  expect(() => partOf(clusterWith(), "clocks")).toThrow('Minos needs "clocks" of the cluster');
});

test("a cluster's own reason limits a part, and explains a missing one", () => {
  const whyUnsupported = (name: string) => (name === "cut-reset" || name === "clock" ? "not here" : null);
  expect(capabilitiesOf(clusterWith({ links: {}, whyUnsupported }), tinySystem())).toMatchObject({
    "cut-drop": { able: true },
    "cut-reset": { able: false, reason: "not here" },
    clock: { able: false, reason: "not here" },
  });
});

test("a system that needs survivors takes no fault that costs it its majority", () => {
  expect(ableOn(clusterWith(), { ...tinySystem(), needsSurvivor: true })).not.toContain("lose-majority");
});

test("a cluster that lists its capabilities lacks the others of the same part, and keeps those that need no part", () => {
  const cluster = clusterWith({ links: {}, capabilities: ["kill", "cut-drop"] });

  expect(capabilitiesOf(cluster, tinySystem())).toMatchObject({
    "cut-drop": { able: true },
    "cut-reset": { able: false, reason: "this backend does not support such faults" },
    "client-death": { able: true },
  });
});
