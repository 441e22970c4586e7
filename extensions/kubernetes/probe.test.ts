// Shows which rights `minos doctor` names, with a function in place of the API server's authorizer.
import type { V1ResourceAttributes, V1SelfSubjectAccessReview } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { folderWith } from "../../cli/testing/perform.js";
import { readManifests } from "./manifests/read.js";
import { missingRights } from "./probe.js";

const refusing = (isRefused: (asked: V1ResourceAttributes) => boolean) => ({
  collectionOf: async () => ({ path: "/apis/example.test/v1/namespaces/any/databases", isNamespaced: true }),
  async call<T>(_method: string, _path: string, review?: object) {
    const { resourceAttributes = {} } = (review as V1SelfSubjectAccessReview).spec;
    return { status: { allowed: !isRefused(resourceAttributes) } } as T;
  },
});

function database(allow: readonly string[]) {
  const text =
    "{ apiVersion: example.test/v1, kind: Database, metadata: { name: db }, spec: { instances: 3, image: 'db:1' } }";
  return readManifests([folderWith({ "db.yaml": text }).cwd], { allow });
}

test("a refused subresource is named without its resource's other rights", async () => {
  const api = refusing(({ subresource }) => subresource === "portforward");

  expect(await missingRights(api)).toEqual(["pods/portforward: get, create"]);
});

test("the kinds of the manifests are asked for in their groups", async () => {
  const api = refusing(({ group }) => group === "example.test");

  expect(await missingRights(api, database([]))).toEqual(["databases.example.test: create, get, delete, patch"]);
});

test("only a run that may cut off machines must be able to watch them", async () => {
  const api = refusing(({ resource }) => resource === "nodes");

  expect(await missingRights(api, database([]))).toEqual([]);
  expect(await missingRights(api, database(["machines"]))).toEqual(["nodes: list, watch"]);
});

test("only a run with firewalls needs the right to register a webhook", async () => {
  const api = refusing(({ group }) => group === "admissionregistration.k8s.io");

  expect(await missingRights(api, database([]))).toEqual([
    "mutatingwebhookconfigurations.admissionregistration.k8s.io: create, get, delete",
  ]);
  expect(await missingRights(api, database(["open-network"]))).toEqual([]);
});
