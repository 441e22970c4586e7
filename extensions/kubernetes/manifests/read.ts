// Turns a user's manifests into all that a run needs to know of them. Nothing in this folder speaks to a cluster.
//
//   files.ts ─► documents.ts ─► isolate.ts ─► pod-sets.ts ─┬─► known-kinds.ts ─► safety.ts ─► move.ts   the objects to create
//                                                          └─► facts.ts ─► roles.ts              the nodes and the servers
import { createHash } from "node:crypto";
import { describeRoles, promisesOf, type Promises, type RoleChoice } from "../../../docker/compose/index.js";
import { covers, describeHost } from "../../../docker/compose/index.js";
import { consentsOf } from "./allowed-hosts.js";
import { mayHavePods } from "./custom-resources.js";
import { readDocuments } from "./documents.js";
import { extensionOf, type Extension } from "./extension.js";
import { factsOf, mayKeepData, whyIrreplaceable, type SetFacts } from "./facts.js";
import { mapsIn, numberAt } from "./fields.js";
import { manifestFilesIn } from "./files.js";
import { hostsIn, hostsOutside, type Host } from "./hosts.js";
import { isolate } from "./isolate.js";
import { definitionKind, isCustom, isOfKind, titleOf } from "./kinds.js";
import { screenKinds } from "./known-kinds.js";
import { assertMovable, hostsToMove, movedTo, originalNamespacesOf } from "./move.js";
import { describeOperatorCalls } from "../operator-calls.js";
import { operatorCallsOf } from "./operator-calls.js";
import { podSetsOf } from "./pod-sets.js";
import { missingObjectNotes, missingServiceNotes } from "./references.js";
import { rolesOf, type Roles } from "./roles.js";
import { assertConsented } from "./safety.js";
import { learnSecretsOf } from "./secrets.js";
import type { Installation, ManifestObject, PodOwner } from "./types.js";

export interface Manifests extends Installation, Roles {
  /** All files that were read. */
  readonly files: readonly string[];
  /** The file that has `x-minos`, or null if none has. */
  readonly extensionFile: string | null;
  /** Changes with the objects and with `x-minos`, but not with comments or the folder that holds the files. */
  readonly hash: string;
  /** The table of the roles, and then what Minos has changed or cannot do. */
  readonly notes: readonly string[];
  /** How long a node may take to end after SIGTERM. */
  readonly stopTimeoutMs: number;
  readonly promises: Promises;
}

/** The default grace period of Kubernetes. Databases often ask for many minutes, which no run could wait for. */
const maxGraceSeconds = 30;
const killMs = 5_000;

function stopTimeoutMsOf(sets: readonly SetFacts[]): number {
  const graceSeconds = sets.map(({ spec }) => numberAt(spec, "terminationGracePeriodSeconds") ?? maxGraceSeconds);
  return 1000 * Math.min(Math.max(...graceSeconds), maxGraceSeconds) + killMs;
}

function ownerOf(set: SetFacts, { pods }: Extension): PodOwner {
  const { name, stem, object, members, selector } = set;
  const owner = { kind: object.kind, name: stem, isCustom: isCustom(object), members, selector };
  const replaceable = pods[name]?.replaceable;
  if (replaceable === undefined || isOfKind(object, "Pod"))
    return { ...owner, whyIrreplaceable: whyIrreplaceable(set) };
  return {
    ...owner,
    whyIrreplaceable: replaceable ? null : `x-minos says that the pods of ${name} are not replaceable`,
  };
}

function uncountedNotes(
  objects: readonly ManifestObject[],
  sets: readonly SetFacts[],
  { pods }: Extension,
): readonly string[] {
  const resources = objects.filter(
    (object) => isCustom(object) && mayHavePods(object) && !(object.metadata.name in pods),
  );
  const uncounted = resources.filter((resource) => !sets.some((set) => titleOf(set.object) === titleOf(resource)));
  return uncounted.map(
    (resource) => `${titleOf(resource)} states no number of pods; if it has any, count them in x-minos.pods`,
  );
}

/** Unlike Docker, Kubernetes gives a restarted container a fresh file system. A user may not expect a kill to do that. */
function volumelessNotes(sets: readonly SetFacts[]): readonly string[] {
  const volumeless = sets.filter((set) => !set.hasWritableVolume && mayKeepData(set));
  return volumeless.map(({ name }) => `${name} has no volume for data, so it loses its files whenever it is killed`);
}

function operatorNotes({ operator }: Roles, objects: readonly ManifestObject[]): readonly string[] {
  const mayActEverywhere =
    operator?.namespace === null && objects.some((object) => isOfKind(object, "ClusterRoleBinding"));
  return mayActEverywhere
    ? [`${operator.name} may also act on the resources of other namespaces, unless you limit it to its own`]
    : [];
}

/** Names the hosts whose names change, so that a wrong guess of a namespace shows, and those that the pods cannot reach. */
function hostNotes(
  objects: readonly ManifestObject[],
  originals: readonly string[],
  outside: readonly Host[],
  { allowed, allowedHosts }: Pick<Installation, "allowed" | "allowedHosts">,
): readonly string[] {
  const moved = hostsToMove(objects, { originals, allowedHosts }).filter(({ mayBeSecret }) => !mayBeSecret);
  const stated = objects.map(({ metadata }) => metadata.namespace ?? "default");
  const guessedNotes = originals
    .filter((namespace) => !stated.includes(namespace))
    .flatMap((namespace) => {
      const example = moved.find(({ inCluster }) => inCluster?.namespace === namespace);
      return example === undefined
        ? []
        : `names in the namespace ${namespace}, such as ${example.name}, lead to the run's namespace instead`;
    });

  const movedNotes = [...guessedNotes, ...missingServiceNotes(objects, moved)];

  const addresses = outside.map(({ name, port }) => ({ host: name, port }));
  const refused = addresses.filter((host) => !allowedHosts.some((consent) => covers(consent, host)));
  const names = new Set(refused.map(describeHost));
  if (names.size === 0) return movedNotes;
  if (allowed.includes("open-network"))
    return [...movedNotes, `outside the run, and open to the pods: ${[...names].join(", ")}`];
  return [
    ...movedNotes,
    `outside the run, so the pods cannot reach them without --allow host:NAME[:PORT]: ${[...names].join(", ")}`,
  ];
}

/**
 * Reads files and folders of manifests, and registers their secrets for masking. Throws UsageError if they are wrong,
 * or reach beyond a namespace without consent.
 */
export function readManifests(paths: readonly string[], choice: RoleChoice = {}): Manifests {
  const files = manifestFilesIn(paths);
  const documents = readDocuments(files);
  const file = documents.extension?.file ?? paths.join(",");
  const extension = extensionOf(documents.extension?.section, file);
  const given = documents.objects.map(({ object }) => object);

  const { allowed, allowedHosts } = consentsOf(extension, choice, file);
  const isolated = isolate(documents.objects, allowed);
  const podSets = podSetsOf(isolated.objects, extension.pods, file);
  const screened = screenKinds(isolated.objects, podSets, extension.pods, allowed);
  assertConsented(screened.kept, allowed, screened.needs);
  const objects = screened.kept.map(({ object }) => object);

  // The facts come from the given objects, in which an Ingress still shows where requests enter.
  const sets = factsOf(podSets, given);
  const roles = rolesOf({ sets, objects, extension, file }, choice);
  const setsOfNodes = sets.filter(({ members }) => members.some((member) => roles.nodes.includes(member)));
  const references = Object.values(extension.client_secrets).map(({ secret, key }) => `${secret}/${key}`);

  const originals = originalNamespacesOf([...objects, ...given.filter((object) => isOfKind(object, "Namespace"))]);
  const outside = hostsOutside(hostsIn(objects), originals);
  // The advice to allow a host is useless without its name. Only a name that stands in a Secret alone stays masked.
  const openHosts = outside.filter(({ object }) => !isOfKind(object, "Secret")).map(({ name }) => name);
  learnSecretsOf(given, [...roles.reasons.keys(), ...references, ...openHosts]);
  assertMovable(objects, { originals, allowedHosts });
  const operatorCalls = operatorCallsOf(objects, outside, roles.operator);

  return {
    ...roles,
    objectsIn: (namespace) => movedTo(namespace, objects, { originals, allowedHosts }),
    owners: sets.map((set) => ownerOf(set, extension)),
    leader: extension.leader ?? null,
    allowed,
    allowedHosts,
    outsideHosts: [...new Set(outside.map(({ name }) => name))],
    operatorCalls,
    agentImage: extension.agent_image,
    clientSecrets: extension.client_secrets,
    files,
    extensionFile: documents.extension?.file ?? null,
    hash: createHash("sha256")
      .update(JSON.stringify([objects, extension]))
      .digest("hex"),
    notes: [
      ...describeRoles(roles),
      ...uncountedNotes(objects, sets, extension),
      ...volumelessNotes(setsOfNodes),
      ...isolated.notes,
      ...screened.notes,
      ...operatorNotes(roles, objects),
      ...describeOperatorCalls(operatorCalls),
      ...missingObjectNotes(objects),
      ...hostNotes(objects, originals, outside, { allowed, allowedHosts }),
    ],
    stopTimeoutMs: stopTimeoutMsOf(setsOfNodes),
    promises: promisesOf(extension, file),
  };
}

/** Returns a line for each object that a run would create, in order. The lines hold names and images, but no values. */
export function describeObjects(installation: Installation): readonly string[] {
  return installation.objectsIn("minos").map((object) => {
    const maps = isOfKind(object, definitionKind) ? [] : mapsIn(object["spec"]);
    const images = maps.flatMap((map) => [map["image"], map["imageName"]]).filter((image) => typeof image === "string");
    const details = object.metadata.namespace === undefined ? ["for the whole cluster"] : [...new Set(images)];
    return details.length === 0 ? titleOf(object) : `${titleOf(object)} (${details.join(", ")})`;
  });
}
