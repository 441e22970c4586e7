// The namespace of one run, and the objects that Minos makes for it.
//
// Minos only ever creates objects, so it cannot replace one of somebody else. Each has the run's label, and only an object
// with that label is removed. The namespace itself records all that a clean-up must know, so `minos clean` removes the
// rest of a killed run in the same way as the run would have.
import { createHash } from "node:crypto";
import { setTimeout as elapse } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject, V1CustomResourceDefinition } from "@kubernetes/client-node";
import { ClusterError, currentOwner, formatOwner } from "../../cluster/index.js";
import { UsageError } from "../../common/index.js";
import { ApiError, unlessStatus, type Api, type Collection } from "./api.js";
import { isCustom } from "./manifests/kinds.js";
import type { Consent, ManifestObject } from "./manifests/types.js";
import { forgetOpenRun, noteOpenRun } from "./open-runs.js";
import { waitFor } from "./wait-for.js";

/** The label of each object that Minos has made. Its value is the name of the run's namespace. */
export const runLabel = "minos/run";
/** The label of the agents' pods. */
export const agentLabel = "minos/agent";

/** The collection that has the admission webhook of a run (firewall/webhook.ts), under the name of the run's namespace. */
export const webhooksPath = "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations";

export const annotation = {
  runId: "minos/run-id",
  /** The process of Minos, as `formatOwner` writes it. */
  owner: "minos/owner",
  /** The paths of the custom resources and of the objects for the whole cluster, one in each line. */
  removedFirst: "minos/removed-first",
} as const;

/** This finalizer keeps the emptied namespace, and so its record, while an object for the whole cluster resists removal. */
const recordFinalizer = "minos/leftovers";

const maxNameLength = 40;
const retryMs = 500;
/** How long the API server may need to serve a kind whose definition is new. */
const newKindWithinMs = 5_000;
const finalizersWithinMs = 30_000;
const removedWithinMs = 90_000;

/** The name is kept short, because it becomes a part of host names and certificates. */
export function namespaceOfRun(runId: string): string {
  const name = `minos-${runId}`;
  if (name.length <= maxNameLength) return name;

  const hash = createHash("sha256").update(runId).digest("hex").slice(0, 8);
  return `${name.slice(0, maxNameLength - hash.length - 1)}-${hash}`;
}

const pathOfNamespace = (name: string): string => `/api/v1/namespaces/${name}`;

export interface InstallOptions {
  readonly allowed: readonly Consent[];
  /** Called before each further attempt, with the reason for it. Throws to give up. */
  readonly beforeRetry: (reason: string) => Promise<void>;
  readonly onNote: (line: string) => void;
}

export class RunNamespace {
  /** The path below which the API server has the namespace's pods, Services and so on. */
  readonly path: string;
  readonly #removedFirst: string[] = [];

  private constructor(
    readonly api: Api,
    readonly name: string,
  ) {
    this.path = pathOfNamespace(name);
  }

  static async create(api: Api, runId: string): Promise<RunNamespace> {
    const name = namespaceOfRun(runId);
    const metadata = {
      name,
      // The agents are privileged. extensions/kubernetes/manifests/ decides what the user's pods may do.
      labels: { [runLabel]: name, "pod-security.kubernetes.io/enforce": "privileged" },
      annotations: { [annotation.runId]: runId, [annotation.owner]: formatOwner(currentOwner()) },
    };
    noteOpenRun(name, api.context);
    await api.call("POST", "/api/v1/namespaces", { metadata });
    return new RunNamespace(api, name);
  }

  /** The API server refuses pods until a controller has made the namespace's service account. */
  async waitUntilItTakesPods(beforeRetry: InstallOptions["beforeRetry"]): Promise<void> {
    while ((await this.api.find(`${this.path}/serviceaccounts/default`)) === null) {
      await beforeRetry("the namespace has no service account yet");
      await elapse(retryMs);
    }
  }

  /** Creates the objects in their order. Rejects with UsageError if the cluster finds one of them wrong. */
  async install(objects: readonly ManifestObject[], options: InstallOptions): Promise<void> {
    for (const object of objects) await this.#install(object, options);
  }

  async #install(object: ManifestObject, options: InstallOptions): Promise<void> {
    const title = `${object.kind} ${object.metadata.name}`;
    const { path, isNamespaced } = await this.#collectionOf(object);
    if (!isNamespaced && !options.allowed.includes("cluster-objects"))
      throw new UsageError(
        `${title} is an object for the whole cluster, and not for the run's namespace`,
        "add --allow cluster-objects, or install it yourself and take it out of the manifests",
      );
    if (!isNamespaced || isCustom(object)) await this.#removeFirst(`${path}/${object.metadata.name}`);

    const labels = { ...object.metadata.labels, [runLabel]: this.name };
    const metadata = { ...object.metadata, labels, namespace: isNamespaced ? this.name : undefined };
    const refusal = await this.#create(path, { ...object, metadata }, options);
    if (refusal === null) return;

    if (refusal.status === 409 && object.kind === "CustomResourceDefinition")
      return options.onNote(`${title} exists already, so the run uses it as it is`);
    if (refusal.status === 409)
      throw new UsageError(
        `${title} exists already, and Minos replaces no object`,
        "give it another name, or take it out of the manifests; if a killed run has left it, run `minos clean`",
      );

    const message = `Kubernetes refuses ${title}: ${refusal.message}`;
    if (refusal.status === 400 || refusal.status === 422) throw new UsageError(message, "correct the manifest");
    throw new ClusterError(message, refusal.hint);
  }

  /** Returns the refusal, if any. An error of the server is retried, because an operator's webhook may still be starting. */
  async #create(path: string, object: object, { beforeRetry }: InstallOptions): Promise<ApiError | null> {
    for (;;) {
      try {
        await this.api.call("POST", `${path}?fieldValidation=Strict`, object);
        return null;
      } catch (error) {
        if (!(error instanceof ApiError) || error.status === null) throw error;
        if (error.status < 500) return error;
        await beforeRetry(error.message);
        await elapse(retryMs);
      }
    }
  }

  async #collectionOf({ apiVersion, kind }: ManifestObject): Promise<Collection> {
    const collection = await waitFor(
      () => this.api.collectionOf(apiVersion, kind, this.name),
      newKindWithinMs,
      retryMs,
    );
    if (collection !== null) return collection;

    throw new UsageError(
      `the cluster of the context ${this.api.context} does not know the kind ${kind} of ${apiVersion}`,
      "install its operator there, or add the operator's manifests to --kubernetes",
    );
  }

  /** Records an object before it is made, so that no kill of Minos can leave one that the namespace does not list. */
  async #removeFirst(path: string): Promise<void> {
    this.#removedFirst.unshift(path);
    const annotations = { [annotation.removedFirst]: this.#removedFirst.join("\n") };
    await this.api.call("PATCH", this.path, { metadata: { annotations } });
  }
}

/** Whether the object defines a kind of which somebody else has made an object, which Kubernetes would remove with it. */
async function isUsedByOthers(api: Api, object: KubernetesObject, run: string): Promise<boolean> {
  if (object.kind !== "CustomResourceDefinition") return false;

  const { group, names, versions } = (object as V1CustomResourceDefinition).spec;
  // Any but the stored version may need a webhook of the operator.
  const version = versions.find(({ served, storage }) => served && storage) ?? versions.find(({ served }) => served);
  const objects = await unlessStatus(
    [404],
    api.list<KubernetesObject>(`/apis/${group}/${version?.name}/${names.plural}`),
  );
  return (objects ?? []).some(({ metadata }) => (metadata?.namespace ?? metadata?.labels?.[runLabel]) !== run);
}

/**
 * Removes the namespace of a run and all else that the run has made, and waits until it is gone. Returns what is left.
 * Custom resources go first, because their finalizers may need an operator that runs in the namespace.
 */
export async function removeRun(api: Api, name: string): Promise<readonly string[]> {
  const own = new OwnObjects(api, name);
  const namespacePath = pathOfNamespace(name);
  const namespace = await own.find(namespacePath);
  if (namespace === null) return [];

  const paths = namespace.metadata?.annotations?.[annotation.removedFirst]?.split("\n") ?? [];
  const resources = paths.filter((path) => path.includes(`/namespaces/${name}/`));
  const refused: string[] = [];
  for (const path of paths) {
    try {
      if (await own.beginRemoval(path)) await own.waitUntilGone(path, finalizersWithinMs);
    } catch {
      // A refusal, as by the webhook of a dead operator, must not keep the rest.
      if (!resources.includes(path)) refused.push(path);
    }
  }

  const keepsRecord = (await own.remaining(refused)).length > 0;
  await own.changeFinalizers(namespacePath, (finalizers) => [
    ...finalizers.filter((finalizer) => finalizer !== recordFinalizer),
    ...(keepsRecord ? [recordFinalizer] : []),
  ]);

  await own.beginRemoval(namespacePath);
  // A pod may ask for a grace period of many minutes, and its data is of no use any more. Agents keep theirs.
  const pods = `${namespacePath}/pods?labelSelector=!${agentLabel}`;
  await unlessStatus([404], api.call("DELETE", pods, { gracePeriodSeconds: 1 }));

  if (!keepsRecord && !(await own.waitUntilGone(namespacePath, finalizersWithinMs))) {
    // The operator has had a minute by now, and may have gone with the namespace. What still stays is reported below.
    for (const path of resources) await own.changeFinalizers(path, () => []).catch(() => undefined);
    await own.waitUntilGone(namespacePath, removedWithinMs);
  }

  // The webhook goes last, because an operator may make pods until the namespace refuses them.
  const webhookPath = `${webhooksPath}/${name}`;
  await unlessStatus([403], own.beginRemoval(webhookPath));

  const left = await own.remaining([namespacePath, webhookPath, ...paths]);
  if (left.length === 0) forgetOpenRun(name);
  return left.map((path) => `${path} in the context ${api.context}`);
}

/** A view of the cluster in which only the objects with the label of one run exist, so that no other can be touched. */
class OwnObjects {
  constructor(
    private readonly api: Api,
    private readonly run: string,
  ) {}

  async find(path: string): Promise<KubernetesObject | null> {
    const object = await this.api.find<KubernetesObject>(path);
    return object?.metadata?.labels?.[runLabel] === this.run ? object : null;
  }

  /** A path is recorded before its object is made, so the user may lack all rights for it. */
  async remaining(paths: readonly string[]): Promise<readonly string[]> {
    const objects = await Promise.all(paths.map((path) => unlessStatus([403], this.find(path))));
    return paths.filter((_, index) => objects[index] !== null);
  }

  /** Resolves with false if there is no such object, or if it must stay. */
  async beginRemoval(path: string): Promise<boolean> {
    const object = await this.find(path);
    if (object === null || (await isUsedByOthers(this.api, object, this.run))) return false;

    await unlessStatus([404, 409], this.api.call("DELETE", path, { preconditions: { uid: object.metadata?.uid } }));
    return true;
  }

  async waitUntilGone(path: string, limitMs: number): Promise<boolean> {
    return (await waitFor(async () => (await this.find(path)) === null, limitMs, retryMs)) !== null;
  }

  async changeFinalizers(path: string, change: (finalizers: readonly string[]) => readonly string[]): Promise<void> {
    const { uid, finalizers: before = [] } = (await this.find(path))?.metadata ?? {};
    const finalizers = change(before);
    if (uid === undefined || isDeepStrictEqual(finalizers, before)) return;

    // The API server refuses a new finalizer for an object that somebody has deleted already.
    await unlessStatus([404, 422], this.api.call("PATCH", path, { metadata: { uid, finalizers } }));
  }
}
