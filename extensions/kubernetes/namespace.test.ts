// Minos removes all that it has made, and neither replaces nor removes anything else. The API server is a map here.
import type { KubernetesObject } from "@kubernetes/client-node";
import { expect, onTestFinished, test, vi } from "vitest";
import { UsageError } from "../../common/index.js";
import { inVirtualTime } from "../../test/testing/clock.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { ApiError, type Api } from "./api.js";
import type { Consent, ManifestObject } from "./manifests/types.js";
import { namespaceOfRun, removeRun, RunNamespace, runLabel, webhooksPath } from "./namespace.js";

const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", metadata: { name: "reader" } };
const resource = { apiVersion: "example.org/v1", kind: "Web", metadata: { name: "web" } };
const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "webs" },
  spec: { group: "example.org", names: { plural: "webs" }, versions: [{ name: "v1", served: true, storage: true }] },
};
const webs = "/namespaces/minos-1/webs";
const namespacePath = "/api/v1/namespaces/minos-1";

class FakeApi {
  readonly context = "test";
  readonly objects = new Map<string, KubernetesObject>();
  readonly deleted: string[] = [];
  /** The statuses with which the next calls such as `POST /ClusterRole` are refused. */
  readonly refusals = new Map<string, number[]>();

  readonly #deleting = new Set<string>();

  collectionOf = async (_: string, kind: string) =>
    kind === "Web" ? { path: webs, isNamespaced: true } : { path: `/${kind}`, isNamespaced: false };
  find = async (path: string) => (path.endsWith("/default") ? {} : (this.objects.get(path) ?? null));
  list = async (path: string) =>
    [...this.objects.values()].filter(({ apiVersion }) => path === `/apis/${apiVersion}/webs`);

  async call(method: string, url: string, body: ManifestObject): Promise<void> {
    const [path = ""] = url.split("?");
    const refusal = this.refusals.get(`${method} ${path}`)?.shift();
    if (refusal !== undefined) throw new ApiError(refusal, "no");

    if (method === "DELETE") this.#deleting.add(path);
    if (method === "PATCH") Object.assign(this.objects.get(path)?.metadata ?? {}, body.metadata);
    if (method !== "POST") return this.#finishDeletions();

    if (this.objects.has(`${path}/${body.metadata.name}`)) throw new ApiError(409, "it exists");
    this.objects.set(`${path}/${body.metadata.name}`, { ...body, metadata: { ...body.metadata, uid: "1" } });
  }

  #finishDeletions(): void {
    const hasFinalizer = (path: string) => this.objects.get(path)?.metadata?.finalizers?.[0] !== undefined;
    for (const path of this.#deleting) {
      const isHeld = hasFinalizer(path) || (path === namespacePath && hasFinalizer(`${webs}/web`));
      if (!isHeld && this.objects.delete(path)) this.deleted.push(path);
    }
  }
}

async function beginRun(allowed: readonly Consent[] = ["cluster-objects"]) {
  vi.stubEnv("XDG_CACHE_HOME", temporaryFolder());
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = new FakeApi();
  const namespace = await RunNamespace.create(server as unknown as Api, "1");

  const options = { allowed, beforeRetry: async () => undefined, onNote: () => undefined };
  return {
    server,
    install: (...objects: readonly ManifestObject[]) => inVirtualTime(namespace.install(objects, options)),
    remove: () => inVirtualTime(removeRun(namespace.api, namespace.name)),
  };
}

test("a custom resource is removed while its operator still has its rights and its namespace", async () => {
  const { server, install, remove } = await beginRun();
  await install(definition, role, resource);

  expect(await remove()).toEqual([]);

  expect(server.deleted).toEqual([
    `${webs}/web`,
    "/ClusterRole/reader",
    "/CustomResourceDefinition/webs",
    namespacePath,
  ]);
});

test("the webhook of the firewalls is removed only after the namespace", async () => {
  const { server, remove } = await beginRun();
  server.objects.set(`${webhooksPath}/minos-1`, { metadata: { labels: { [runLabel]: "minos-1" } } });

  expect(await remove()).toEqual([]);

  expect(server.deleted).toEqual([namespacePath, `${webhooksPath}/minos-1`]);
});

test("an object for the whole cluster is not made without consent", async () => {
  const { server, install } = await beginRun([]);

  await expect(install(role)).rejects.toThrow(UsageError);

  expect([...server.objects.keys()]).toEqual([namespacePath]);
});

test("objects that existed before are neither replaced nor removed", async () => {
  const { server, install, remove } = await beginRun();
  server.objects.set("/CustomResourceDefinition/webs", definition).set("/ClusterRole/reader", role);

  await expect(install(definition, role)).rejects.toThrow("ClusterRole reader exists already");
  expect(await remove()).toEqual([]);

  expect([...server.objects.values()]).toEqual([definition, role]);
});

test("the run's definition stays and is reported if its removal would take somebody else's resource along", async () => {
  const { server, install, remove } = await beginRun();
  await install(definition, resource);
  server.objects.set("/namespaces/shop/webs/theirs", { ...resource, metadata: { name: "theirs", namespace: "shop" } });

  expect(await remove()).toEqual(["/CustomResourceDefinition/webs in the context test"]);
});

test("a namespace without the run's label stays", async () => {
  const { server, remove } = await beginRun();
  server.objects.set(namespacePath, { apiVersion: "v1", kind: "Namespace", metadata: { name: "minos-1" } });

  await remove();

  expect(server.deleted).toEqual([]);
});

test("a refused removal does not keep the rest, and the next clean-up still knows of it", async () => {
  const { server, install, remove } = await beginRun();
  await install(definition, role);
  server.refusals.set("DELETE /ClusterRole/reader", [403]);

  expect(await remove()).toContain("/ClusterRole/reader in the context test");
  expect(server.deleted).toEqual(["/CustomResourceDefinition/webs"]);

  expect(await remove()).toEqual([]);
  expect(server.objects.size).toBe(0);
});

test("the finalizer of a dead operator does not keep the namespace for good", async () => {
  const { install, remove } = await beginRun();
  const metadata = { name: "web", finalizers: ["example.org/never"] };
  await install({ ...resource, metadata });

  expect(await remove()).toEqual([]);
});

test("a webhook that is still starting is waited for, and its refusal is then the user's mistake", async () => {
  const { server, install } = await beginRun();
  server.refusals.set(`POST ${webs}`, [500, 500, 422]);

  await expect(install(resource)).rejects.toThrow(UsageError);
});

test("long ids of runs give short and different namespaces", () => {
  const id = "a".repeat(60);

  expect(namespaceOfRun(`${id}1`)).toHaveLength(40);
  expect(namespaceOfRun(`${id}1`)).not.toBe(namespaceOfRun(`${id}2`));
});
