// What Minos knows about the kinds of objects without asking a cluster.
import { fieldsAt, listAt, textAt, textsAt, type Fields } from "./fields.js";
import type { Labels, ManifestObject } from "./types.js";

export const definitionKind = "CustomResourceDefinition";

const clusterWideKinds = new Set(
  `APIService CertificateSigningRequest ClusterRole ClusterRoleBinding ClusterTrustBundle CSIDriver CSINode
  CustomResourceDefinition DeviceClass FlowSchema GatewayClass IngressClass IPAddress MutatingAdmissionPolicy
  MutatingAdmissionPolicyBinding MutatingWebhookConfiguration Namespace Node PersistentVolume PodSecurityPolicy
  PriorityClass PriorityLevelConfiguration RuntimeClass ServiceCIDR StorageClass ValidatingAdmissionPolicy
  ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration VolumeAttachment VolumeAttributesClass
  VolumeSnapshotClass VolumeSnapshotContent`.split(/\s+/),
);

/** Where each built-in kind that makes pods has their template. */
const templatePaths: Readonly<Record<string, string>> = {
  StatefulSet: "spec.template",
  Deployment: "spec.template",
  ReplicaSet: "spec.template",
  ReplicationController: "spec.template",
  DaemonSet: "spec.template",
  Job: "spec.template",
  CronJob: "spec.jobTemplate.spec.template",
};

export const titleOf = ({ kind, metadata }: ManifestObject): string => `${kind} ${metadata.name}`;

/** Returns the API group, which is empty for the core kinds. */
export const groupOf = ({ apiVersion }: ManifestObject): string => apiVersion.replace(/\/?[^/]*$/, "");

/** Whether the object is a custom resource. Kubernetes reserves the groups without a dot and those below `k8s.io`. */
export const isCustom = (object: ManifestObject): boolean =>
  groupOf(object).includes(".") && !groupOf(object).endsWith(".k8s.io");

/** Whether the object is of one of these kinds of Kubernetes. A custom resource may be called `Service` too. */
export const isOfKind = (object: ManifestObject, ...kinds: readonly string[]): boolean =>
  kinds.includes(object.kind) && !isCustom(object);

/** Whether the domain in the name of a label or an annotation is that of the resource's own operator. */
export const isForOperatorOf = (object: ManifestObject, name: string): boolean =>
  isCustom(object) && `.${groupOf(object)}`.endsWith(`.${name.replace(/\/.*/, "")}`);

/** Whether the object lets requests from outside the cluster in. */
export const isEntrance = ({ kind }: ManifestObject): boolean =>
  /^(?:Ingress(?:Route\w*)?|(?:HTTP|GRPC|TCP|TLS|UDP)?Route|Gateway|HTTPProxy|VirtualService)$/.test(kind);

/** Whether the object belongs to no namespace. For a custom resource that `all` does not define, only a cluster knows. */
export function isClusterWide(object: ManifestObject, all: readonly ManifestObject[]): boolean {
  if (!isCustom(object)) return clusterWideKinds.has(object.kind);

  const definition = all.find(
    (other) => textAt(other, "spec.names.kind") === object.kind && textAt(other, "spec.group") === groupOf(object),
  );
  return textAt(definition, "spec.scope") === "Cluster";
}

/** Returns the `metadata` and `spec` of the object's pods, or null unless it is of a built-in kind that has pods. */
export function podTemplateOf(object: ManifestObject): Fields | null {
  if (isOfKind(object, "Pod")) return object;
  const path = templatePaths[object.kind];
  return path === undefined || isCustom(object) ? null : fieldsAt(object, path);
}

export const containersOf = (object: ManifestObject): readonly unknown[] =>
  listAt(podTemplateOf(object), "spec.containers");

/** Returns the entries of a ConfigMap or of a Secret in plain text. */
export function contentOf(object: ManifestObject): Labels {
  const encodedField = encodedFieldOf(object);
  if (encodedField === null) return {};

  const decoded = Object.entries(textsAt(object, encodedField)).map(
    ([key, value]) => [key, Buffer.from(value, "base64").toString()] as const,
  );
  return { ...Object.fromEntries(decoded), ...textsAt(object, object.kind === "Secret" ? "stringData" : "data") };
}

/** Returns the field whose entries are in Base64, or null if the kind has none. */
export function encodedFieldOf(object: ManifestObject): string | null {
  if (isOfKind(object, "Secret")) return "data";
  return isOfKind(object, "ConfigMap") ? "binaryData" : null;
}
