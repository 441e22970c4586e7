// Decides which objects a run creates, and in which order. The same manifests may be running in earnest in the same
// cluster, so the copy must not take their requests, their DNS names or their alerts. known-kinds.ts then screens the objects.
import { isDeepStrictEqual } from "node:util";
import { UsageError } from "../../../common/index.js";
import type { LocatedObject } from "./documents.js";
import { isFields, mapsIn, textAt, textsAt, withMapsChanged, withoutKeys, type Fields } from "./fields.js";
import {
  definitionKind,
  groupOf,
  isCustom,
  isEntrance,
  isForOperatorOf,
  isOfKind,
  podTemplateOf,
  titleOf,
} from "./kinds.js";
import type { Consent, ManifestObject } from "./types.js";

/** Matches what `kubectl get` adds to `metadata`. A finalizer or an owner from elsewhere would spoil the cleanup. */
const recordedMetadata =
  /^(?:uid|resourceVersion|generation|creationTimestamp|managedFields|selfLink|ownerReferences|finalizers)$/;
/** Matches what `kubectl get` adds to the annotations. */
const recordedAnnotation =
  /^(?:kubectl\.kubernetes\.io\/last-applied-configuration|(?:deployment|pv|volume)\.kubernetes\.io\/.*)$/;
/**
 * Matches the annotations that are known to have no effect outside a namespace. One without a domain, such as
 * `checksum/config`, is addressed to no controller.
 */
const confinedAnnotation = new RegExp(
  `^(?:${String.raw`[^./]+(?:/.*)? (?:meta\.)?helm\.sh/.* (?:app|kubectl)\.kubernetes\.io/.* kompose\..*
    kubernetes\.io/(?:description|change-cause|service-account\.name) volume\.beta\.kubernetes\.io/storage-class
    service\.alpha\.kubernetes\.io/tolerate-unready-endpoints service\.kubernetes\.io/topology-mode
    (?:[\w.]+\.)?(?:apparmor|seccomp)\.security\.(?:alpha|beta)\.kubernetes\.io/.*
    cluster-autoscaler\.kubernetes\.io/safe-to-evict karpenter\.sh/do-not-.* sidecar\.istio\.io/inject
    cert-manager\.io/inject-ca-from(?:-secret)? service\.beta\.openshift\.io/(?:serving-cert-secret-name|inject-cabundle)
    argocd\.argoproj\.io/(?:hook|sync)(?:-.*)?`.replaceAll(/\s+/g, "|")})$`,
);
const exposingField =
  /^(?:nodePort|healthCheckNodePort|externalIPs|externalTrafficPolicy|allocateLoadBalancerNodePorts|loadBalancer(?:IP|Class|SourceRanges))$/;

const hooksOf = (object: ManifestObject): string => textsAt(object, "metadata.annotations")["helm.sh/hook"] ?? "";

function whyLeftOut(object: ManifestObject): string | null {
  const { kind } = object;
  if (isOfKind(object, "Namespace")) return "each run has a namespace of its own";
  if (hooksOf(object) !== "" && !hooksOf(object).includes("-install"))
    return "Helm runs such a hook in no installation";
  if (isEntrance(object)) return "no request from outside may reach the run";
  if (/PodAutoscaler$|^ScaledObject$/.test(kind)) return "the number of pods must stay the same";
  return /AdmissionPolicy(?:Binding)?$/.test(kind) ? "such a policy would apply to other people's objects" : null;
}

/** Closes a Service, or the template of one in a custom resource, to requests from outside. */
function closed(map: Fields): Fields {
  const exposing = Object.keys(map).filter(
    (key) => /type$/i.test(key) && (map[key] === "LoadBalancer" || map[key] === "NodePort"),
  );
  return { ...withoutKeys(map, exposingField), ...Object.fromEntries(exposing.map((key) => [key, "ClusterIP"])) };
}

/** Returns the object without what would have an effect outside the run. */
function contained(object: ManifestObject): ManifestObject {
  if (isOfKind(object, definitionKind)) return object;
  if (isOfKind(object, "PriorityClass") && object["globalDefault"] === true) return { ...object, globalDefault: false };

  return isOfKind(object, "Service") || isCustom(object) ? withMapsChanged(object, closed) : object;
}

/**
 * Returns the test for the annotations that an object keeps. Any other may be an order to a controller, such as to
 * publish a DNS name, to copy the object to other namespaces, or to give a pod an identity in a cloud.
 */
function annotationTest(object: ManifestObject, allowed: readonly Consent[]): (name: string) => boolean {
  const paths = mapsIn(object["spec"]).map((map) => textAt(map, "fieldPath"));

  return (name) => {
    const domain = name.replace(/\/.*/, "");
    const isReadByPod = paths.includes(`metadata.annotations['${name}']`);
    const isAllowed = allowed.includes(`annotation:${name}`) || allowed.includes(`annotation:${domain}`);
    return confinedAnnotation.test(name) || isForOperatorOf(object, name) || isReadByPod || isAllowed;
  };
}

/** Removes the unknown annotations, also from the templates inside the object, and adds their names to `removed`. */
function withKnownAnnotations(
  object: ManifestObject,
  allowed: readonly Consent[],
  removed: Set<string>,
): ManifestObject {
  const isKept = annotationTest(object, allowed);
  const screen = (map: Fields): Fields => {
    const fields = Object.entries(map).map(([field, value]): [string, unknown] => {
      if (!/annotations$/i.test(field) || !isFields(value)) return [field, value];

      const annotations = Object.entries(withoutKeys(value, recordedAnnotation));
      for (const [name] of annotations) if (!isKept(name)) removed.add(name);
      return [field, Object.fromEntries(annotations.filter(([name]) => isKept(name)))];
    });
    return Object.fromEntries(fields);
  };
  // The schemas of a definition only describe fields.
  if (isOfKind(object, definitionKind)) return { ...object, metadata: withMapsChanged(object.metadata, screen) };
  return withMapsChanged(object, screen);
}

function withoutRecord({ status: _status, ...object }: ManifestObject): ManifestObject {
  return { ...object, metadata: { ...withoutKeys(object.metadata, recordedMetadata), name: object.metadata.name } };
}

/** What pods need comes before them. A webhook comes after them, because it would refuse the pods that serve it. */
function rankOf(object: ManifestObject): number {
  if (isOfKind(object, definitionKind)) return 0;
  if (isOfKind(object, "ServiceAccount", "Role", "ClusterRole")) return 1;
  if (podTemplateOf(object) !== null) return hooksOf(object).includes("pre-install") ? 3 : 4;
  if ("webhooks" in object) return 5;
  return isCustom(object) ? 6 : 2;
}

/** Drops repeated objects. Throws UsageError if two different ones would get the same name in the run's namespace. */
function distinct(objects: readonly LocatedObject[]): readonly LocatedObject[] {
  const bodyOf = ({ object }: LocatedObject): Fields => withoutKeys(object, /^metadata$/);
  const byName = new Map<string, LocatedObject>();
  for (const located of objects) {
    const key = `${groupOf(located.object)} ${titleOf(located.object)}`;
    const earlier = byName.get(key) ?? located;
    if (!isDeepStrictEqual(bodyOf(earlier), bodyOf(located)))
      throw new UsageError(
        `${located.place}: ${titleOf(located.object)} is also defined at ${earlier.place}`,
        "rename or remove one of the two, because a run puts all objects into one namespace",
      );
    byName.set(key, earlier);
  }
  return [...byName.values()];
}

/** Returns the objects to create, in order, and a line for each way in which they differ from the manifests. */
export function isolate(
  given: readonly LocatedObject[],
  allowed: readonly Consent[],
): {
  objects: readonly LocatedObject[];
  notes: readonly string[];
} {
  const kept: LocatedObject[] = [];
  const titlesByNote = new Map<string, readonly string[]>();
  const removedAnnotations = new Set<string>();
  for (const { object, place } of given) {
    const note = (text: string) => titlesByNote.set(text, [...(titlesByNote.get(text) ?? []), titleOf(object)]);
    const reason = whyLeftOut(object);
    if (reason !== null) {
      note(`left out, because ${reason}`);
      continue;
    }

    const changed = contained(object);
    if (!isDeepStrictEqual(changed, object)) note("not offered to anyone outside the run");
    if ("webhooks" in object) note("confined to the namespace of the run");
    kept.push({ object: withKnownAnnotations(withoutRecord(changed), allowed, removedAnnotations), place });
  }

  if (removedAnnotations.size > 0)
    titlesByNote.set("annotations removed, because they may act outside the run (--allow annotation:NAME keeps one)", [
      ...removedAnnotations,
    ]);

  return {
    objects: distinct(kept).toSorted((a, b) => rankOf(a.object) - rankOf(b.object)),
    notes: [...titlesByNote].map(([text, titles]) => `${text}: ${titles.join(", ")}`),
  };
}
