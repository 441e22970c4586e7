// Finds the *pod sets* of the manifests: the lasting pods that are made alike, such as those of one StatefulSet or of one
// section of a custom resource. Each pod gets the name by which Minos knows it and its successors.
import { UsageError } from "../../../common/index.js";
import { isNodeName, type NodeName } from "../../../cluster/index.js";
import { mayHavePods, podSectionsOf } from "./custom-resources.js";
import type { LocatedObject } from "./documents.js";
import { extensionHint, maxPodsOfOwner, type Extension } from "./extension.js";
import { fieldsAt, textAt, textsAt, valueAt, type Fields } from "./fields.js";
import { containersOf, isCustom, isOfKind, podTemplateOf, titleOf } from "./kinds.js";
import type { Labels, ManifestObject } from "./types.js";

export interface PodSet {
  /** The name in lists of roles, which no other set has. */
  readonly name: string;
  /** What the names of its pods contain. This differs from `name` only if objects of several kinds share a name. */
  readonly stem: string;
  readonly object: ManifestObject;
  /** The `spec` of the pods, or the section of a custom resource that asks for them. */
  readonly spec: Fields;
  readonly members: readonly NodeName[];
  readonly selector: Labels | null;
}

/** Whether the object's pods do one task and end. */
export const isJob = (object: ManifestObject): boolean =>
  isOfKind(object, "Job", "CronJob") ||
  (isOfKind(object, "Pod") && ["Never", "OnFailure"].includes(textAt(object, "spec.restartPolicy")));

function memberName(name: string, origin: string): NodeName {
  if (isNodeName(name)) return name;
  throw new UsageError(`${origin}: Minos cannot use the name ${name}`, "use at most 63 letters, digits and hyphens");
}

/** The name of a Deployment may be as long as that of a node, and is then cut to leave room for the number. */
const numbered = (name: string, count: number, first: number, origin: string): readonly NodeName[] =>
  Array.from({ length: count }, (_, index) => memberName(`${name.slice(0, 59)}-${first + index}`, origin));

function builtInSetOf({ object, place }: LocatedObject): PodSet {
  const origin = `${place}: ${titleOf(object)}`;
  const wholeNumberAt = (path: string, fallback: number): number => {
    const value = valueAt(object, path) ?? fallback;
    if (typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= maxPodsOfOwner) return value;
    throw new UsageError(`${origin}: ${path}: expected a whole number from 0 to ${maxPodsOfOwner}`);
  };
  if (containersOf(object).length === 0) throw new UsageError(`${origin} has no containers`);

  const { name } = object.metadata;
  const template = podTemplateOf(object);
  const spec = fieldsAt(template, "spec");
  // Other pods may have the same labels as a bare one, so only its name identifies it.
  if (object.kind === "Pod")
    return { name, stem: name, object, spec, members: [memberName(name, origin)], selector: null };

  // A system may change the other labels of its pods while it runs, such as the one that says who leads.
  const candidates = [textsAt(object, "spec.selector.matchLabels"), textsAt(template, "metadata.labels")];
  const selector = candidates.find((labels) => Object.keys(labels).length > 0) ?? null;
  const first = object.kind === "StatefulSet" ? wholeNumberAt("spec.ordinals.start", 0) : 1;
  return {
    name,
    stem: name,
    object,
    spec,
    members: numbered(name, wholeNumberAt("spec.replicas", 1), first, origin),
    selector,
  };
}

function guessedSetsOf(located: LocatedObject): readonly PodSet[] {
  const { object, place } = located;
  if (isCustom(object))
    return podSectionsOf(object).map(({ name, count, fields }) => ({
      name,
      stem: name,
      object,
      spec: fields,
      members: numbered(name, count, 1, place),
      selector: null,
    }));

  const hasLastingPods = podTemplateOf(object) !== null && !isJob(object) && object.kind !== "DaemonSet";
  return hasLastingPods ? [builtInSetOf(located)] : [];
}

/** Kubernetes lets objects of different kinds share a name. Their sets then get the kind too, as in `logs-kibana`. */
function withKindsInSharedNames(sets: readonly PodSet[], file: string): readonly PodSet[] {
  return sets.map((set) => {
    const isShared = sets.some((other) => other.name === set.name && other.object.kind !== set.object.kind);
    if (!isShared) return set;

    const name = `${set.name}-${set.object.kind.toLowerCase()}`;
    const hasNamesOfPods = isOfKind(set.object, "StatefulSet", "Pod");
    return { ...set, name, members: hasNamesOfPods ? set.members : numbered(name, set.members.length, 1, file) };
  });
}

/** Returns the beginning of a set that only `x-minos.pods` knows. Its name contains that of its custom resource. */
function emptySetNamed(name: string, objects: readonly LocatedObject[], origin: string): PodSet {
  const resources = objects.map(({ object }) => object).filter(isCustom);
  const longestFirst = resources.toSorted(
    (a, b) => b.metadata.name.length - a.metadata.name.length || Number(mayHavePods(b)) - Number(mayHavePods(a)),
  );
  const object = longestFirst.find(({ metadata }) => name.includes(metadata.name));
  if (object === undefined)
    throw new UsageError(`${origin}: the name contains that of no custom resource among the manifests`, extensionHint);
  return { name, stem: name, object, spec: fieldsAt(object, "spec"), members: [], selector: null };
}

function assertDistinctNames(sets: readonly PodSet[]): void {
  const setsByName = new Map<string, PodSet>();
  for (const set of sets) {
    for (const name of new Set([set.name, ...set.members])) {
      const other = setsByName.get(name);
      if (other !== undefined)
        throw new UsageError(
          `the name ${name} would stand for pods of both ${titleOf(other.object)} and ${titleOf(set.object)}`,
          "rename one of the two",
        );
      setsByName.set(name, set);
    }
  }
}

/** Returns the sets that have pods. Each entry of `stated` corrects the set of its name, or adds one. */
export function podSetsOf(
  objects: readonly LocatedObject[],
  stated: Extension["pods"],
  file: string,
): readonly PodSet[] {
  const originOf = (name: string): string => `${file}: x-minos.pods.${name}`;
  const guessed = withKindsInSharedNames(objects.flatMap(guessedSetsOf), file);
  const added = Object.keys(stated)
    .filter((name) => !guessed.some((set) => set.name === name))
    .map((name) => emptySetNamed(name, objects, originOf(name)));
  // An added set shows that the guess has misread its resource, so only what is stated about that resource counts.
  const kept = guessed.filter(({ name, object }) => name in stated || !added.some((set) => set.object === object));

  const corrected = [...kept, ...added].map((set): PodSet => {
    const origin = originOf(set.name);
    const { selector = set.selector, count, names } = stated[set.name] ?? {};
    const members =
      count === undefined ? names?.map((name) => memberName(name, origin)) : numbered(set.name, count, 1, origin);
    if (members === undefined && added.includes(set))
      throw new UsageError(`${origin}: expected count or names`, extensionHint);
    if (members !== undefined && !isCustom(set.object))
      throw new UsageError(`${origin}: ${titleOf(set.object)} says itself which pods it has`, "remove count and names");
    return { ...set, selector, members: members ?? set.members };
  });

  const sets = corrected.filter(({ members }) => members.length > 0);
  assertDistinctNames(sets);
  return sets;
}
