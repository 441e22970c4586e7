// Guesses which pods an operator will make for a custom resource. No schema says that, but operators follow a habit: a
// field such as `replicas` counts the pods, and if there are several kinds of pods, each has a section with such a field,
// after which its pods are named.
//
//   spec: { instances: 3 }                                     db-1, db-2, db-3
//   spec: { store: { replicas: 2 }, proxy: { replicas: 1 } }   db-store-1, db-store-2, db-proxy-1
import { maxPodsOfOwner } from "./extension.js";
import { fieldsAt, isFields, mapsIn, numberAt, textAt, type Fields } from "./fields.js";
import type { ManifestObject } from "./types.js";

/** A section of a custom resource that asks for pods. */
export interface PodSection {
  /** What the names of its pods are expected to contain. */
  readonly name: string;
  readonly count: number;
  readonly fields: Fields;
}

const countField =
  /^(?:(?:numberOf|num)?(?:instances|replicas|members|nodes|servers)|(?:replicas?|node|member|instance)?count|(?:cluster)?size)$/i;
/** Matches the kinds that describe something inside a system or beside it. The `replicas` of a topic are no pods. */
const podlessKind =
  /(?:Topic|User|Role|Queue|Stream|Consumer|Bucket|Index|Table|Keyspace|Backup|Restore|Snapshot|Schedule|Monitor|Rule|Policy|Certificate|Issuer|Secret|Config|Configuration|Template|Connector|Job)$/;
/** Matches the sections whose numbers count something else than lasting pods, or pods that are made elsewhere. */
const podlessSection =
  /^(?:config|parameters|settings|resources|metadata|env|values(?:Object)?|manifests?|forProvider)$|backup|retention|autoscal|strategy|budget|volumeClaim|persistence/i;
/** Matches the sections that only wrap others, and so lend no name to pods. */
const wrapperSection = /^(?:spec|template|layout|deployment|statefulSet|override|replication)$/i;

function countIn(fields: Fields): number | undefined {
  const counts = Object.keys(fields).flatMap((key) => (countField.test(key) ? (numberAt(fields, key) ?? []) : []));
  const count = counts.find((value) => Number.isInteger(value) && value >= 0 && value <= maxPodsOfOwner);
  const shards = numberAt(fields, "shardsCount") ?? numberAt(fields, "shardCount") ?? numberAt(fields, "shards") ?? 1;
  return count === undefined ? undefined : Math.min(count * shards, maxPodsOfOwner);
}

function sectionsIn(fields: unknown, name: string): readonly PodSection[] {
  if (Array.isArray(fields)) return fields.flatMap((item) => sectionsIn(item, textAt(item, "name") || name));
  if (!isFields(fields) || fields["enabled"] === false) return [];

  const inner = Object.entries(fields)
    .filter(([key]) => !podlessSection.test(key))
    .flatMap(([key, value]) => sectionsIn(value, wrapperSection.test(key) ? name : key));
  const count = countIn(fields);
  return count ? [{ name, count, fields }, ...inner] : inner;
}

export const mayHavePods = ({ kind }: ManifestObject): boolean => !podlessKind.test(kind);

/** Returns the sections that ask for pods. A single one stands for the whole resource. */
export function podSectionsOf(resource: ManifestObject): readonly PodSection[] {
  if (!mayHavePods(resource)) return [];

  const spec = fieldsAt(resource, "spec");
  const found = sectionsIn(spec, "");
  const sections = found.filter(({ name }, index) => found.findIndex((other) => other.name === name) === index);
  const { name } = resource.metadata;
  if (sections.length === 1) return sections.map(({ count }) => ({ name, count, fields: spec }));

  return sections.map((section) => {
    const words = section.name.toLowerCase().match(/[a-z\d]+/g) ?? [];
    return { ...section, name: [name, ...words].join("-") };
  });
}

/** Whether a section asks for volumes that outlast its pods. An operator's defaults are unknown, and do not count. */
export function asksForLastingVolume(section: Fields): boolean {
  const entries = mapsIn(section).flatMap((map) => Object.entries(map));
  const volumes = entries.filter(([key]) =>
    /^(?:data)?(?:storage|volume(?:Spec|Size)?)$|storage(?:Class|Size)|persisten|volumeClaim|pvc/i.test(key),
  );
  const isTransient = (value: unknown): boolean =>
    !value || /emptyDir|ephemeral|"enabled":false/.test(JSON.stringify(value));
  return volumes.length > 0 && !volumes.some(([, value]) => isTransient(value));
}
