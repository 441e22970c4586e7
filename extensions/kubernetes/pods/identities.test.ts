// Each test shows Identities the pods of a namespace at several moments, and asks which pod each member then has.
import type { V1Pod } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import type { PodOwner } from "../manifests/types.js";
import { agentLabel } from "../namespace.js";
import { podNamed, terminating, type PodParts } from "../testing/pods.js";
import { Identities } from "./identities.js";

const members = ["db-1", "db-2"].map(nodeName);
const deployment = {
  kind: "Deployment",
  name: "db",
  isCustom: false,
  members,
  selector: { app: "db" },
  whyIrreplaceable: null,
};
const custom = { ...deployment, kind: "Cluster", isCustom: true, selector: null };

function uidsAfter(owner: PodOwner, ...moments: readonly (readonly V1Pod[])[]) {
  const identities = new Identities([owner]);
  for (const pods of moments) identities.update(pods);
  return members.map((member) => identities.podOf(member)?.metadata?.uid ?? null);
}

const withClaim = (name: string, claimName: string) =>
  podNamed(name, { spec: { volumes: [{ name: "data", persistentVolumeClaim: { claimName } }] } });

test("a new pod with the name of an old one becomes the same member", () => {
  const successor = podNamed("db-2", { metadata: { uid: "new" } });

  expect(uidsAfter(deployment, [podNamed("db-1"), podNamed("db-2")], [successor])).toEqual([null, "new"]);
});

test("a further pod of a rollout becomes a member only when an old one is gone", () => {
  const before = [podNamed("db-a"), podNamed("db-b")];
  const after = [podNamed("db-a"), podNamed("db-c")];
  const during = [...after, podNamed("db-b", { metadata: terminating })];

  expect(uidsAfter(deployment, before, during)).toEqual(["db-a", "db-b"]);
  expect(uidsAfter(deployment, before, during, after)).toEqual(["db-a", "db-c"]);
});

test("a member follows its volume into a pod of another name", () => {
  const before = [withClaim("db-1", "first"), withClaim("db-2", "second")];

  expect(uidsAfter(custom, before, [withClaim("db-7", "second")])).toEqual([null, "db-7"]);
});

test("a pod without data takes neither the place of one that is still to come, nor of one with data", () => {
  const pooler = podNamed("db-pooler");
  const all = [pooler, withClaim("db-1", "first"), withClaim("db-2", "second")];

  expect(uidsAfter(custom, [pooler], all)).toEqual(["db-1", "db-2"]);
  expect(uidsAfter(custom, all, all.slice(0, 2))).toEqual(["db-1", null]);
});

test.each<[string, PodParts]>([
  ["the pod of a Job", { metadata: { ownerReferences: [{ apiVersion: "batch/v1", kind: "Job", name: "", uid: "" }] } }],
  ["an agent", { metadata: { labels: { app: "db", [agentLabel]: "true" } } }],
  ["a pod that has ended", { status: { phase: "Failed" } }],
  ["a pod with other labels", { metadata: { labels: { app: "web" } } }],
])("%s becomes no member", (_, parts) => {
  expect(uidsAfter(deployment, [podNamed("db-1", parts)])).toEqual([null, null]);
});

test("a resource owns the pods that have the whole words of its name, and the longer name wins", () => {
  const identities = new Identities([custom, { ...custom, name: "db-data" }]);

  expect(identities.ownerOf(podNamed("db-es-data-0"))?.name).toBe("db-data");
  expect(identities.ownerOf(podNamed("mongodb-0"))).toBeUndefined();
});

test("of two resources that share a name, a pod belongs to the one whose kind it names", () => {
  const owners = ["Kafka", "KafkaConnect"].map((kind) => ({ ...custom, kind }));
  const kindOfOwner = (kind: string) =>
    new Identities(owners).ownerOf(podNamed("db-x-0", { metadata: { labels: { madeFor: kind } } }))?.kind;

  expect(kindOfOwner("Kafka")).toBe("Kafka");
  expect(kindOfOwner("KafkaConnect")).toBe("KafkaConnect");
});
