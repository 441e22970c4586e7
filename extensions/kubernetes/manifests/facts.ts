// Collects the evidence about each pod set (pod-sets.ts) from which guess.ts guesses the roles: which Services lead to
// it, whose configuration mentions those, what it may do in the cluster, where its data is, and the words in its names.
import {
  bareImageOf,
  isDatastore,
  isNamedLike,
  mentionsDatastore,
  type Caller,
} from "../../../docker/compose/index.js";
import { asksForLastingVolume } from "./custom-resources.js";
import { listAt, mapsIn, textAt, textsAt, textsIn, valueAt } from "./fields.js";
import {
  containersOf,
  contentOf,
  definitionKind,
  groupOf,
  isCustom,
  isEntrance,
  isOfKind,
  podTemplateOf,
} from "./kinds.js";
import type { PodSet } from "./pod-sets.js";
import type { Labels, ManifestObject } from "./types.js";

export interface SetFacts extends PodSet, Caller {
  /** The image of the first container, or of the program behind it if that is a proxy. It is empty for a custom resource. */
  readonly image: string;
  /** The name that the set shares with those that do the same job, such as the StatefulSets of other zones. */
  readonly tier: string;
  /** Whether a Service leads to a port of its pods that is not only for metrics. */
  readonly takesRequests: boolean;
  /** Whether its containers have no port and only wait, so that somebody can run commands in them. */
  readonly isIdle: boolean;
  /** Whether the manifests would open it to requests from outside the cluster. */
  readonly isExposed: boolean;
  /** Whether an Ingress or a route sends it all of `/api` (2), all other paths (1), or neither (0). */
  readonly routeRank: number;
  /** Whether the API server calls it, as it does a webhook, or whether it may change the configurations of webhooks. */
  readonly extendsKubernetes: boolean;
  /** The other sets whose Services its configuration mentions. */
  readonly uses: readonly string[];
  /** Whether it is a well-known database or queue, or a custom resource, which is most often one. */
  readonly isDatastore: boolean;
  readonly hasWritableVolume: boolean;
  readonly hasLastingVolume: boolean;
  /** Whether it mounts a volume that ends with the pod at a path that looks like a data directory. */
  readonly hasTransientData: boolean;
  /** Whether it may watch the custom resources of the manifests and create pods. */
  readonly hasOperatorRights: boolean;
}

type Objects = readonly ManifestObject[];

function imageOf({ object }: PodSet): string {
  const images = containersOf(object).map((container) => textAt(container, "image"));
  const [first = ""] = images;
  if (!isNamedLike(bareImageOf(first), "balancer", "proxy")) return first;
  return images.find((image) => !isNamedLike(bareImageOf(image), "balancer", "proxy", "monitor")) ?? first;
}

const lastWordOf = ({ name }: PodSet): string => name.replace(/.*-/, "");
const podLabelsOf = ({ object }: PodSet) => textsAt(podTemplateOf(object), "metadata.labels");

function servicesOf(set: PodSet, objects: Objects): Objects {
  const labels = podLabelsOf(set);
  return objects.filter((service) => {
    if (!isOfKind(service, "Service")) return false;
    const selector = Object.entries(textsAt(service, "spec.selector"));
    const isSelected = selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
    return isSelected || textAt(set.object, "spec.serviceName") === service.metadata.name;
  });
}

function isForRequests(service: ManifestObject): boolean {
  const ports = listAt(service, "spec.ports");
  return (
    ports.length === 0 ||
    ports.some(
      (port) => textAt(port, "protocol") !== "UDP" && !/^(?:metrics|prometheus|health)/.test(textAt(port, "name")),
    )
  );
}

/** Matches a command that waits for good. */
const endlessWait = /\bsleep +(?:inf|\d{4})|\btail +-f +\/dev\/null/;

function isIdle({ object, members }: PodSet): boolean {
  const onlyWaits = (container: unknown): boolean => {
    const command = textsIn([listAt(container, "command"), listAt(container, "args")]).join(" ");
    return endlessWait.test(command) && listAt(container, "ports").length === 0;
  };
  return !isCustom(object) && members.length === 1 && containersOf(object).every(onlyWaits);
}

const isExposed = (service: ManifestObject, objects: Objects): boolean =>
  ["LoadBalancer", "NodePort"].includes(textAt(service, "spec.type")) ||
  objects.some((object) => isEntrance(object) && textsIn(object["spec"]).includes(service.metadata.name));

function routeRankOf(services: Objects, objects: Objects): number {
  const names = services.map(({ metadata }) => metadata.name);
  const maps = objects.filter(isEntrance).flatMap((entrance) => mapsIn(entrance["spec"]));
  const routes = maps.filter((map) =>
    textsIn([map["backend"], map["backendRefs"]]).some((text) => names.includes(text)),
  );
  const paths = routes.flatMap((route) => textsIn([route["path"], route["matches"]]));
  return paths.some((path) => /^\/api\/?$/.test(path)) ? 2 : Number(paths.includes("/"));
}

/** Returns the entries of the ConfigMaps and Secrets that a set names. */
function contentsNamedBy({ spec }: PodSet, objects: Objects): readonly Labels[] {
  const mentioned = textsIn(spec);
  return objects.filter(({ metadata }) => mentioned.includes(metadata.name)).map(contentOf);
}

/** Whether a set that keeps no data itself is told the address of a database. The value may be in a Secret elsewhere. */
function isToldOfDatastore(set: PodSet, objects: Objects): boolean {
  const entries = contentsNamedBy(set, objects).flatMap((content) => Object.entries(content));
  return !mayBeStore(set) && textsIn([set.spec, entries]).some(mentionsDatastore);
}

const mayBeStore = (set: PodSet): boolean =>
  isCustom(set.object) || set.object.kind === "StatefulSet" || isDatastore(lastWordOf(set), imageOf(set));

/** Returns the words that may be host names in a set's commands and variables, and in the ConfigMaps and Secrets it names. */
function wordsToldTo(set: PodSet, objects: Objects): readonly string[] {
  const { object, spec } = set;
  const contents = contentsNamedBy(set, objects);
  // The address of an operator's database often comes from a Secret that is named after that database.
  const given = mapsIn(spec).map((map) => [
    map["command"],
    map["args"],
    map["value"],
    valueAt(map, "secretKeyRef.name"),
  ]);
  const texts = textsIn([isCustom(object) ? spec : given, contents]);
  return [...new Set(texts.flatMap((text) => text.split(/[^\w-]+/)))];
}

/** Returns the rules of the roles that the manifests bind to the set's account. */
function rightsOf({ object, spec }: PodSet, objects: Objects): readonly unknown[] {
  if (isCustom(object)) return [];

  const account = textAt(spec, "serviceAccountName") || textAt(spec, "serviceAccount") || "default";
  const bindings = objects.filter((binding) =>
    listAt(binding, "subjects").some((subject) => textAt(subject, "name") === account),
  );
  const roleNames = new Set(bindings.map((binding) => textAt(binding, "roleRef.name")));
  return objects.filter(({ metadata }) => roleNames.has(metadata.name)).flatMap((role) => listAt(role, "rules"));
}

const lists = (rule: unknown, field: string, wanted: readonly string[]): boolean =>
  wanted.some((name) => listAt(rule, field).includes(name));

function extendsKubernetes(set: PodSet, objects: Objects): boolean {
  const callees = objects.flatMap((object) => [
    ...listAt(object, "webhooks").map((webhook) => textAt(webhook, "clientConfig.service.name")),
    isOfKind(object, "APIService") ? textAt(object, "spec.service.name") : "",
  ]);
  const configurations = ["mutatingwebhookconfigurations", "validatingwebhookconfigurations"];
  return (
    servicesOf(set, objects).some(({ metadata }) => callees.includes(metadata.name)) ||
    rightsOf(set, objects).some((rule) => lists(rule, "resources", configurations))
  );
}

function hasOperatorRights(set: PodSet, objects: Objects): boolean {
  const rules = rightsOf(set, objects);
  const definitions = objects.filter((other) => isOfKind(other, definitionKind));
  const groups = [
    ...objects.filter(isCustom).map(groupOf),
    ...definitions.map((definition) => textAt(definition, "spec.group")),
  ];
  const createsPods = rules.some(
    (rule) =>
      lists(rule, "verbs", ["create", "*"]) && lists(rule, "resources", ["pods", "statefulsets", "deployments", "*"]),
  );
  return createsPods && rules.some((rule) => lists(rule, "apiGroups", groups));
}

function volumesOf({
  object,
  spec,
}: PodSet): Pick<SetFacts, "hasWritableVolume" | "hasLastingVolume" | "hasTransientData"> {
  if (isCustom(object))
    return { hasWritableVolume: true, hasLastingVolume: asksForLastingVolume(spec), hasTransientData: false };

  const namesOf = (...types: readonly string[]): readonly string[] =>
    listAt(spec, "volumes")
      .filter((volume) => types.some((type) => valueAt(volume, type) !== undefined))
      .map((volume) => textAt(volume, "name"));
  const claims = listAt(object, "spec.volumeClaimTemplates").map((claim) => textAt(claim, "metadata.name"));
  // A hostPath does not count, because the next pod may run on another machine.
  const lasting = new Set([...claims, ...namesOf("persistentVolumeClaim", "nfs")]);
  const transient = namesOf("emptyDir", "ephemeral", "hostPath").filter((name) => !lasting.has(name));

  const mounts = containersOf(object).flatMap((container) => listAt(container, "volumeMounts"));
  const writable = mounts.filter((mount) => valueAt(mount, "readOnly") !== true);
  const dataMounts = writable.filter((mount) => textsIn(mount).some((text) => /data|^\/var\/lib\//.test(text)));
  const isLasting = (mount: unknown): boolean => lasting.has(textAt(mount, "name"));
  const hasTransientData = dataMounts.some((mount) => transient.includes(textAt(mount, "name")));
  const hasWritableVolume = writable.some((mount) => isLasting(mount) || transient.includes(textAt(mount, "name")));
  // A claim for backups or logs does not save the data that lies in another volume.
  return {
    hasWritableVolume,
    hasLastingVolume: (hasTransientData ? dataMounts : writable).some(isLasting),
    hasTransientData,
  };
}

/** Returns the words that tell a set from the others. Those in all names, such as that of a release, say nothing. */
function tellingNameOf(set: PodSet, sets: readonly PodSet[]): string {
  const { name, object } = set;
  if (isCustom(object) && name !== object.metadata.name) return name.replace(object.metadata.name, "");

  const words = name.split("-").filter((word) => !sets.every((other) => other.name.split("-").includes(word)));
  if (isCustom(object)) {
    const hasOwnKind = sets.every((other) => other.object === object || other.object.kind !== object.kind);
    return hasOwnKind ? object.kind.replaceAll(/NodePool|(?<=[a-z])(?=[A-Z])/g, " ") : words.join(" ");
  }

  const hasOwnImage = sets.every((other) => other === set || imageOf(other) !== imageOf(set));
  const component = podLabelsOf(set)["app.kubernetes.io/component"] ?? "";
  return [hasOwnImage ? bareImageOf(imageOf(set)) : "", component, ...words].join(" ");
}

/** Sets share a tier if they have one image, and only a number or a letter at the end tells their names apart. */
function tierOf(set: PodSet, sets: readonly PodSet[]): string {
  const stemOf = ({ name }: PodSet): string => name.replace(/(?<=.)(?:-?\d+|-\d*[a-z])$/, "");
  const alike = sets.filter((other) => stemOf(other) === stemOf(set));
  return alike.length > 1 && alike.every((other) => imageOf(other) === imageOf(set)) ? stemOf(set) : set.name;
}

export function factsOf(sets: readonly PodSet[], objects: Objects): readonly SetFacts[] {
  // An operator names its Services after the resource.
  const isMentioned = (set: PodSet, words: readonly string[]): boolean =>
    isCustom(set.object)
      ? words.some((word) => `${word}-`.startsWith(`${set.stem}-`))
      : servicesOf(set, objects).some(({ metadata }) => words.includes(metadata.name));

  return sets.map((set) => {
    const { object } = set;
    const services = servicesOf(set, objects);
    const words = wordsToldTo(set, objects);
    const tellingName = tellingNameOf(set, sets);
    const tier = tierOf(set, sets);
    const used = sets.filter(
      (other) => other.object !== object && tierOf(other, sets) !== tier && isMentioned(other, words),
    );

    return {
      ...set,
      ...volumesOf(set),
      image: imageOf(set),
      tier,
      takesRequests: isCustom(object) || services.some(isForRequests),
      isIdle: isIdle(set),
      isExposed: services.some((service) => isExposed(service, objects)),
      routeRank: routeRankOf(services, objects),
      extendsKubernetes: extendsKubernetes(set, objects),
      uses: used.map((other) => other.name),
      isDatastore: isCustom(object)
        ? !isNamedLike(tellingName, "balancer", "gateway")
        : isDatastore(lastWordOf(set), imageOf(set)),
      isReplicated: set.members.length > 1,
      usesDataOutside: !used.some(mayBeStore) && isToldOfDatastore(set, objects),
      hasOperatorRights: hasOperatorRights(set, objects),
      isNamedLike: (...kinds) => isNamedLike(tellingName, ...kinds),
    };
  });
}

export const mayKeepData = (facts: SetFacts): boolean =>
  facts.object.kind === "StatefulSet" ||
  facts.isDatastore ||
  facts.hasTransientData ||
  facts.isNamedLike("coordinator", "storage");

/**
 * Says why the set's pods must not be deleted, or returns null. Deleting a pod that holds the only copy of its data
 * would be a wipe, which the system never promised to survive. So a set without a lasting volume must show that it is
 * stateless: it passes requests on, or it relies on another set.
 */
export function whyIrreplaceable(facts: SetFacts): string | null {
  if (isOfKind(facts.object, "Pod")) return "no controller would replace a bare Pod";
  if (facts.hasLastingVolume) return null;

  if (facts.isNamedLike("balancer")) return null;

  const isStateless = !mayKeepData(facts) && (facts.uses.length > 0 || facts.isNamedLike("pages"));
  return isStateless ? null : `the manifests give ${facts.name} no lasting volume, so a new pod may have lost its data`;
}
