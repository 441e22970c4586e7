// Moves objects into the namespace of a run, together with their references to the namespaces they were written for.
//
// A missed reference is dangerous: a copy that still dials `db-0.db.prod.svc` would join the real cluster. But a namespace
// is often called like its system, or `default`, so its name is replaced only where the context shows what it means.
// Afterwards Minos searches the moved objects once more, and refuses them if a name still leads to an old namespace.
import { UsageError } from "../../../common/index.js";
import {
  fieldsAt,
  isFields,
  listAt,
  mapsIn,
  nameOfItem,
  nameOfValue,
  textAt,
  textsAt,
  withMapsChanged,
  type Fields,
} from "./fields.js";
import { hostsIn, isInNamespaces, ownServicePattern, patternOfHosts, platformHosts, type Host } from "./hosts.js";
import { definitionKind, encodedFieldOf, isClusterWide, isCustom, isOfKind, podTemplateOf, titleOf } from "./kinds.js";
import type { AllowedHost, Labels, ManifestObject } from "./types.js";

type Objects = readonly ManifestObject[];

const namespaceLabel = "kubernetes.io/metadata.name";
/** Matches the name of a field, a variable or an option that holds namespaces. */
const namespaceKey = /namespaces?(?:_?name)?$|(?:^|_)ns$|^-n$|^kubernetes\.io\/metadata\.name$/i;

const namesOfKind = (objects: Objects, kind: string): readonly string[] =>
  objects.filter((object) => isOfKind(object, kind)).map(({ metadata }) => metadata.name);

/** Returns the namespaces for which the manifests were written. Many charts show theirs only in references. */
export function originalNamespacesOf(objects: Objects): readonly string[] {
  // A chart may put a single object, such as a binding or a dashboard, into a namespace that is not its own.
  const inhabitants = objects.filter(
    (object) =>
      podTemplateOf(object) !== null || isCustom(object) || isOfKind(object, "Service", "ServiceAccount", "Secret"),
  );
  const stated = inhabitants.map((object) => textAt(object, "metadata.namespace") || "default");

  const inHosts = hostsIn(objects).flatMap(({ inCluster, showsOwnNamespace }) =>
    inCluster !== null && showsOwnNamespace ? inCluster.namespace : [],
  );

  const ownNames = new Set([...namesOfKind(objects, "ServiceAccount"), ...namesOfKind(objects, "Service")]);
  const references = objects.flatMap((object) => mapsIn([object["subjects"], object["webhooks"]]));
  const inReferences = references
    .filter((map) => ownNames.has(textAt(map, "name")))
    .map((map) => textAt(map, "namespace"));

  return [...new Set([...stated, ...inHosts, ...inReferences, ...namesOfKind(objects, "Namespace")])].filter(Boolean);
}

/** The namespaces that the objects leave, and the hosts whose names stay as they are, because the user has allowed them. */
export interface Move {
  readonly originals: readonly string[];
  readonly allowedHosts: readonly AllowedHost[];
}

/** Returns the hosts in the original namespaces that must lead to the run's namespace instead. */
export function hostsToMove(objects: Objects, { originals, allowedHosts }: Move): readonly Host[] {
  const allowed = patternOfHosts(allowedHosts);
  return hostsIn(objects).filter((host) => isInNamespaces(host, originals) && host.name.search(allowed) !== 0);
}

/** Moves the references in a text. `key` is the name of the field, variable or option whose value the text is. */
type MoveText = (text: string, key: string) => string;

function textMover(objects: Objects, { originals, allowedHosts }: Move, namespace: string): MoveText {
  const name = `(?:${originals.map(RegExp.escape).join("|") || "(?!)"})`;
  const notOfPlatform = String.raw`(?<!(?<![\w-])(?:${platformHosts.map(RegExp.escape).join("|")}))`;
  // A Service of the original namespace that the manifests lack must not be reached either.
  const called = hostsIn(objects).flatMap((host) =>
    isInNamespaces(host, originals) ? (host.inCluster?.service ?? []) : [],
  );
  const services = [ownServicePattern(objects), ...called.filter(Boolean).map(RegExp.escape)].join("|");
  const variable = String.raw`\$(?:\(\w+\)|\{\w+\}|\w+)`;
  const forms = [
    // db.prod.svc, $(POD).$(SERVICE).prod.svc, and the search domain prod.svc.cluster.local
    String.raw`(?<![\w-])${name}${notOfPlatform}(?=\.(?:svc|pod\.cluster)\b)`,
    // db.prod:5432
    String.raw`${name}(?<=(?<![\w-])(?:${services})\.${name})(?![\w.-])`,
    // $(SERVICE).prod:5432, and $(POD).$(SERVICE).prod
    String.raw`(?<=${variable}\.)${name}(?=:[\d$])|(?<=\.${variable}\.)${name}(?![\w.-])`,
    // --namespace=prod, "namespace": "prod", and kubectl -n prod
    String.raw`${name}(?<=(?:(?:[nN]amespaces?|NAMESPACES?|\bNS)\\?["']? *[=:] *|--namespace +|kubectl\b.* -n +)\\?["']?${name})(?![\w.-])`,
    // system:serviceaccount:prod:db, and /api/v1/namespaces/prod/pods
    String.raw`(?<=system:serviceaccounts?:|/namespaces/)${name}(?![\w.-])`,
  ];
  const inText = new RegExp(forms.join("|"), "g");
  const inList = new RegExp(`(?<=^|, ?)${name}(?=$|,)`, "g");
  const allowed = patternOfHosts(allowedHosts);
  const beforeName = new RegExp(`^${name}(?=/)`);

  return (text, key) => {
    if (key === "image") return text;
    if (key.includes("/inject-ca-from")) return text.replace(beforeName, namespace);

    const endsOfAllowed = [...text.matchAll(allowed)].map(({ 0: host, index }) => index + host.length);
    const moved = text.replaceAll(inText, (found, index: number) =>
      endsOfAllowed.includes(index + found.length) ? found : namespace,
    );
    return namespaceKey.test(key) ? moved.replaceAll(inList, namespace) : moved;
  };
}

function withTextsMoved(map: Fields, moveText: MoveText): Fields {
  const entries = Object.entries(map).map(([field, value]): [string, unknown] => {
    const key = nameOfValue(map, field);
    if (typeof value === "string") return [field, moveText(value, key)];
    if (!Array.isArray(value)) return [field, value];

    const moveItem = (item: unknown, index: number) =>
      typeof item === "string" ? moveText(item, nameOfItem(value, index, key)) : item;
    return [field, value.map(moveItem)];
  });
  return Object.fromEntries(entries);
}

/** Latin-1 has one character for each byte, so binary values stay as they are. */
function movedEncodedData(data: Labels, moveText: MoveText): Fields {
  const entries = Object.entries(data).map(([key, encoded]) => {
    const text = Buffer.from(encoded, "base64").toString("latin1");
    const moved = moveText(text, key);
    return [key, moved === text ? encoded : Buffer.from(moved, "latin1").toString("base64")] as const;
  });
  return Object.fromEntries(entries);
}

/** A selector of namespaces does not hold for objects of the whole cluster, so the rules must leave those out. */
function confinedWebhook(webhook: Fields, namespace: string): Fields {
  const rules = listAt(webhook, "rules")
    .filter(isFields)
    .filter(({ scope }) => scope !== "Cluster");
  return {
    ...webhook,
    namespaceSelector: { matchLabels: { [namespaceLabel]: namespace } },
    rules: rules.map((rule) => ({ ...rule, scope: "Namespaced" })),
  };
}

/** Returns the objects as they are created in `namespace`. */
export function movedTo(namespace: string, objects: Objects, plannedMove: Move): Objects {
  const moveText = textMover(objects, plannedMove, namespace);
  const move = <Value>(value: Value): Value => withMapsChanged(value, (map) => withTextsMoved(map, moveText));

  const withReferencesMoved = (object: ManifestObject): ManifestObject => {
    if (isOfKind(object, definitionKind)) {
      // The schemas in `versions` only describe fields.
      const { versions, ...spec } = fieldsAt(object, "spec");
      return { ...object, metadata: move(object.metadata), spec: { ...move(spec), versions } };
    }

    const moved = move(object);
    const field = encodedFieldOf(object);
    if (field !== null && field in object)
      return { ...moved, [field]: movedEncodedData(textsAt(object, field), moveText) };
    if (!("webhooks" in object)) return moved;
    return {
      ...moved,
      webhooks: listAt(moved, "webhooks")
        .filter(isFields)
        .map((webhook) => confinedWebhook(webhook, namespace)),
    };
  };

  return objects.map(withReferencesMoved).map((object) => {
    const { namespace: _original, ...metadata } = object.metadata;
    return { ...object, metadata: isClusterWide(object, objects) ? metadata : { ...metadata, namespace } };
  });
}

/** Throws UsageError if the move would leave a name that leads to an original namespace, as `db.$(STAGE)` may. */
export function assertMovable(objects: Objects, move: Move): void {
  const left = hostsToMove(movedTo("minos-run", objects, move), move);
  if (left.length === 0) return;

  const lines = new Set(left.map(({ name, object }) => `${titleOf(object)} calls ${name}`));
  throw new UsageError(
    ["Minos cannot move these names to the namespace of the run:", ...lines].join("\n  "),
    "leave the namespace out of each name, or write it out in full and in lower case, as in db.NAMESPACE.svc",
  );
}
