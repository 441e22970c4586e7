// The checks of `minos doctor` for Kubernetes: Minos accepts the manifests, the cluster answers, and the user has the
// rights that a run needs. The API server itself says whether it would allow each call, so nothing is created.
import type { V1SelfSubjectAccessReview, VersionInfo } from "@kubernetes/client-node";
import { ClusterError } from "../../cluster/index.js";
import { Api } from "./api.js";
import { textAt } from "./manifests/fields.js";
import { definitionKind, isCustom } from "./manifests/kinds.js";
import { mapsIn } from "./manifests/fields.js";
import { readManifests } from "./manifests/read.js";
import type { Installation, ManifestObject } from "./manifests/types.js";
import { namespaceOfRun } from "./namespace.js";
import type { KubernetesOptions } from "./system.js";

interface Right {
  readonly verbs: readonly string[];
  /** The resource as kubectl names it, such as `statefulsets.apps` or `pods/log`. */
  readonly resource: string;
  /** A right for objects of the whole cluster has no namespace. */
  readonly namespace?: string;
}

type Reviewer = Pick<Api, "call" | "collectionOf">;

/** This namespace does not exist, so a right holds in it only if it would hold in the new namespace of a run. */
const runNamespace = namespaceOfRun("doctor");

const inRun = (resource: string, ...verbs: readonly string[]): Right => ({ resource, verbs, namespace: runNamespace });

const rightsOfEveryRun: readonly Right[] = [
  { resource: "namespaces", verbs: ["create", "get", "list", "patch", "delete"] },
  inRun("pods", "create", "get", "list", "watch", "patch", "delete", "deletecollection"),
  inRun("pods/log", "get"),
  inRun("pods/eviction", "create"),
  inRun("pods/portforward", "get", "create"),
  inRun("configmaps", "create"),
  inRun("networkpolicies.networking.k8s.io", "list", "create"),
  inRun("serviceaccounts", "get"),
  ...["services", "secrets", "events"].map((resource) => inRun(resource, "list", "watch")),
  ...["statefulsets.apps", "deployments.apps"].map((resource) => inRun(resource, "get", "patch")),
];

const rightsOfFirewall: readonly Right[] = [
  { resource: "mutatingwebhookconfigurations.admissionregistration.k8s.io", verbs: ["create", "get", "delete"] },
  inRun("services", "create"),
  // The endpoints of DNS and of the API server are in other namespaces, and a ClusterRole covers those too.
  inRun("endpointslices.discovery.k8s.io", "list", "watch"),
];

/** Each check returns what it has found, or throws. The keys are the names that the user sees. */
export function checksOf(
  context: string | undefined,
  options: KubernetesOptions | undefined,
): Readonly<Record<string, () => Promise<string>>> {
  const read = (given: KubernetesOptions) => readManifests([given.manifests].flat(), given);

  return {
    ...(options && { manifests: async () => `faults for ${read(options).nodes.join(", ")}` }),

    async cluster() {
      const api = await Api.connect(context);
      const { gitVersion } = await api.call<VersionInfo>("GET", "/version");
      return `Kubernetes ${gitVersion} in the context ${api.context}`;
    },

    async rights() {
      const missing = await missingRights(await Api.connect(context), options && read(options));
      if (missing.length > 0)
        throw new ClusterError(["a ClusterRole must give you these rights:", ...missing].join("\n    "));
      return "none is missing; only a run shows whether the images exist, and privileged pods are admitted";
    },
  };
}

/** Returns a line for each resource on which the user lacks a right. Rejects with ClusterError for an unknown kind. */
export async function missingRights(api: Reviewer, installation?: Installation): Promise<readonly string[]> {
  const rights = [
    ...rightsOfEveryRun,
    ...(installation?.allowed.includes("open-network") === true ? [] : rightsOfFirewall),
    ...(installation === undefined ? [] : await rightsFor(api, installation)),
  ];

  const verbsByResource = new Map<string, ReadonlySet<string>>();
  for (const right of rights) {
    const { resource, verbs, namespace = runNamespace } = right;
    const answers = await Promise.all(verbs.map((verb) => isAllowed(api, verb, right)));
    const refused = verbs.filter((_, index) => answers[index] === false);

    const title = namespace === runNamespace ? resource : `${resource} in the namespace ${namespace}`;
    if (refused.length > 0) verbsByResource.set(title, new Set([...(verbsByResource.get(title) ?? []), ...refused]));
  }
  return [...verbsByResource].map(([title, verbs]) => `${title}: ${[...verbs].join(", ")}`);
}

async function isAllowed(api: Reviewer, verb: string, right: Right): Promise<boolean> {
  const [withGroup = "", subresource] = right.resource.split("/");
  const [resource, ...group] = withGroup.split(".");
  const resourceAttributes = { verb, resource, subresource, group: group.join("."), namespace: right.namespace };

  const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  const { status } = await api.call<V1SelfSubjectAccessReview>("POST", path, { spec: { resourceAttributes } });
  return status?.allowed === true;
}

async function rightsFor(api: Reviewer, installation: Installation): Promise<readonly Right[]> {
  const { allowed, operator } = installation;
  const objects = installation.objectsIn(runNamespace);
  const oneOfEachKind = new Map(objects.map((object) => [`${object.apiVersion} ${object.kind}`, object]));

  const rights: Right[] = [];
  for (const object of oneOfEachKind.values()) rights.push(await rightToInstall(api, object, objects));
  if (allowed.includes("machines")) rights.push({ resource: "nodes", verbs: ["list", "watch"] });
  const hasKillingProbes = objects
    .flatMap((object) => mapsIn(object["spec"]))
    .some((map) => "livenessProbe" in map || "startupProbe" in map);
  if (hasKillingProbes) rights.push({ resource: "nodes/proxy", verbs: ["get"] });

  const namespace = operator?.namespace ?? null;
  if (namespace === null) return rights;

  const killsOperator = allowed.includes("operator");
  const hasFirewall = !allowed.includes("open-network");
  const atOperator = (resource: string, ...verbs: readonly string[]): Right => ({ resource, verbs, namespace });
  if (killsOperator) rights.push(atOperator("pods", "list", "watch", "patch"), atOperator("pods/log", "get"));
  if (hasFirewall) rights.push(atOperator("pods", "list"), atOperator("services", "list"));
  if (killsOperator || hasFirewall)
    rights.push(atOperator("deployments.apps", "get"), atOperator("statefulsets.apps", "get"));
  return rights;
}

/** `objects` are all those of the manifests, which may define a kind that the cluster does not know yet. */
async function rightToInstall(
  api: Reviewer,
  object: ManifestObject,
  objects: readonly ManifestObject[],
): Promise<Right> {
  const { apiVersion, kind, metadata } = object;
  const collection = await api.collectionOf(apiVersion, kind, runNamespace);
  const definition = objects.find(
    (other) => other.kind === definitionKind && textAt(other, "spec.names.kind") === kind,
  );
  const plural = collection?.path.split("/").at(-1) ?? textAt(definition, "spec.names.plural");
  if (plural === "")
    throw new ClusterError(
      `the cluster does not know the kind ${kind} of ${apiVersion}`,
      "install its operator there, or add the operator's manifests to --kubernetes",
    );

  const resource = [plural, ...apiVersion.split("/").slice(0, -1)].join(".");
  const isNamespaced = collection?.isNamespaced ?? metadata.namespace !== undefined;
  // Minos removes custom resources and objects of the whole cluster one by one. The others go with their namespace.
  const verbs = isNamespaced && !isCustom(object) ? ["create"] : ["create", "get", "delete"];
  // The finalizers of a custom resource are cleared if its operator does not do that in time.
  if (isCustom(object)) verbs.push("patch");
  return isNamespaced ? inRun(resource, ...verbs) : { resource, verbs };
}
