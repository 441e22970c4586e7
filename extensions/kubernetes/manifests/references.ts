// Finds the objects that pods need and that the manifests lack. Such an object often exists in the original namespace,
// but the run's namespace is fresh. This is no error, because a job or an operator may make the object.
import { isFields, mapsIn, textAt, valueAt } from "./fields.js";
import { ownServicePattern, type Host } from "./hosts.js";
import { definitionKind, isOfKind, titleOf } from "./kinds.js";
import type { ManifestObject } from "./types.js";

/** Each row has the field that refers to an object, the path of the name inside it, and the kind. */
const referenceFields = [
  ["secretKeyRef", "name", "Secret"],
  ["secretRef", "name", "Secret"],
  ["secret", "secretName", "Secret"],
  ["secret", "name", "Secret"],
  ["imagePullSecrets", "name", "Secret"],
  ["configMapKeyRef", "name", "ConfigMap"],
  ["configMapRef", "name", "ConfigMap"],
  ["configMap", "name", "ConfigMap"],
  ["persistentVolumeClaim", "claimName", "PersistentVolumeClaim"],
] as const;

/** Kubernetes makes these in each namespace. */
const givenTitles = ["ServiceAccount default", "ConfigMap kube-root-ca.crt"];

/** Returns the titles, such as `Secret login`, of the objects without which the pods of this one cannot start. */
export function titlesNeededBy(object: ManifestObject): readonly string[] {
  if (isOfKind(object, definitionKind)) return [];

  // The template of a claim replaces a volume of the same name.
  const claims = mapsIn(valueAt(object, "spec.volumeClaimTemplates")).map((map) => textAt(map, "metadata.name"));
  const maps = mapsIn(object["spec"]).filter((map) => !claims.includes(textAt(map, "name") || "?"));
  return maps.flatMap((map) => {
    const titles = referenceFields.flatMap(([field, path, kind]) => {
      const references = [map[field]].flat().filter(isFields);
      const required = references.filter(({ optional }) => optional !== true);
      return required.map((reference) => `${kind} ${textAt(reference, path)}`);
    });
    return [...titles, `ServiceAccount ${textAt(map, "serviceAccountName")}`].filter((title) => !title.endsWith(" "));
  });
}

export function missingObjectNotes(objects: readonly ManifestObject[]): readonly string[] {
  const present = new Set([...givenTitles, ...objects.map(titleOf)]);
  const missing = new Set(objects.flatMap(titlesNeededBy).filter((title) => !present.has(title)));
  if (missing.size === 0) return [];
  return [`needed by pods, but missing unless a job or an operator makes it: ${[...missing].join(", ")}`];
}

/** Names the hosts among `moved` that lead nowhere in the run, such as a database that lives beside the original. */
export function missingServiceNotes(objects: readonly ManifestObject[], moved: readonly Host[]): readonly string[] {
  const ownService = new RegExp(`^(?:${ownServicePattern(objects)})$`);
  const titles = objects.map(titleOf);
  const isMissing = (service: string): boolean =>
    /^[\w-]+$/.test(service) && !ownService.test(service) && !titles.includes(`Service ${service}`);

  const names = new Set(moved.filter(({ inCluster }) => isMissing(inCluster?.service ?? "")).map(({ name }) => name));
  if (names.size === 0) return [];
  return [
    `moved to the run's namespace, for which the manifests have no such Service (--allow host:NAME keeps a name): ${[...names].join(", ")}`,
  ];
}
