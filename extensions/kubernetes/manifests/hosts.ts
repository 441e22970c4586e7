// Finds the host names in the texts of manifests, so that move.ts can keep the run away from the original namespace, and
// the user learns which hosts outside the run the pods would call.
//
// The form of a name does not tell a host from a file or a setting: `db.shop` is the Service db in the namespace shop,
// and `db.conf` is a file. So a name with dots counts as a host only if its context shows that:
//
//   db.shop.svc            the domain of Services
//   db-0.db.shop           a pod of one of the manifests' own Services
//   db.shop:5432           a port
//   sql://app@db.shop/app  a URL
//   DB_HOST=db.shop        a variable, a field or an option that is named like an address
//
// A name that this search misses still leads nowhere, because the pods are confined while they run.
import { isIPv4 } from "node:net";
import { isSecretName } from "../../../history/index.js";
import { listAt, mapsIn, namedTextsIn, textAt, withMapsChanged, withoutKeys } from "./fields.js";
import type { NamedText } from "./fields.js";
import { contentOf, definitionKind, isCustom, isOfKind } from "./kinds.js";
import type { AllowedHost, ManifestObject } from "./types.js";

type Objects = readonly ManifestObject[];
type Variables = ReadonlyMap<string, string>;

export interface Host {
  /** The name or the address, in lower case. `*` stands for a part that only a running pod knows. */
  readonly name: string;
  readonly port: number | null;
  /** The Service and the namespace to which the cluster's DNS would take the name, or null if it has no such form. */
  readonly inCluster: { readonly service: string; readonly namespace: string } | null;
  /** Whether the name shows for which namespace the manifests were written, because it leads to their own pods. */
  readonly showsOwnNamespace: boolean;
  /** Whether the text is named like a password, which may only look like a host, and must not be shown as one. */
  readonly mayBeSecret: boolean;
  readonly object: ManifestObject;
}

/** The Services of Kubernetes itself, which stay where they are. */
export const platformHosts = ["kubernetes.default", "kube-dns.kube-system", "coredns.kube-system"];

/** Captures the name and the default of `$(NAME)`, `${NAME:-default}` and `$NAME`. */
const variable = /\$\((\w+)\)|\$\{([\w.-]+?)(?::-?([^{}\s]*))?\}|\$(\w+)/g;
/** Matches what else a program or a shell fills in, such as `{0..2}`, `{{ name }}`, `%d` and `$(hostname -s)`. */
const placeholder = /\$\([^()\n]*\)|\$\{[^{}\n]*\}|\{\{[^{}\n]*\}\}|\{[\w.,]*\}|%[ds]\b/g;
/** Captures the name and the value in a line of a script such as `export STAGE="live"`. */
const assignment = /^[ \t]*(?:export )?(\w+)=["']?([\w.-]+)["']?[ \t]*$/gm;

/** Captures a name with dots, and its port. A name before `=` is that of a setting, and one before `@` is a login. */
const dottedName = /(?<![\w.*-])([\w*][\w*-]*(?:\.[\w*-]+)+)\.?(?![\w.*=(-])(?!(?::[^\s/,@]*)?@)(?::(\d{2,5}\b|\*))?/g;
const startOfUrl = /:\/\/(?:[^\s/]*@)?(?:[^\s/,]+,)*$|@tcp\($/;
const addressWord =
  `host(?:name)? addr(?:ess)? server endpoint peer seed broker node member join url uri dsn upstream domain
  service(?:.?name)? fqdn dns discovery primary master leader quorum bootstrap connect contact.?point externalName`
    .split(/\s+/)
    .join("|");
/** Matches the text before a value of an address, or before a later item of a list of addresses. */
const startOfAddress = new RegExp(
  String.raw`(?:(?:${addressWord})(?:e?s|.?list)?["']? ?[=:]|(?:^|\s)(?:--[\w.-]*(?:${addressWord})s?|-h|host|server|replicaof)[ =]|^ip=)` +
    String.raw` *[["']*(?:[^\s,]+, ?["']?)*$`,
  "i",
);
const contextLength = 200;

const fileExtension =
  /\.(?:conf|cnf|cfg|ini|env|properties|toml|ya?ml|json|xml|html|txt|log|pid|sock|pem|crt|key|sql|sh|[cm]?[jt]s|py|rb|go|php|lua|java|jar)$/;
const sourceFile = /\.(?:[cm]?[jt]s|py|rb|go|php|lua|exs?)$/;
const loopback = /^(?:127\.|0\.0\.0\.0$)|(?:^|\.)local(?:host|domain)$/;
/** Matches the last labels that are far more likely a top-level domain than a namespace. */
const topLevelDomain = /^(?:com|org|net|io|local|example|invalid)$/;
/** Captures what precedes the namespace in a full name of the cluster's DNS, and the namespace. */
const fullName = /^(?:(.*)\.)?([^.]+)\.(?:svc(?:\..*)?|pod\.cluster\.local)$/;
/** Matches what may precede a Service in a name: a pod, or the port and the protocol of an SRV record. */
const podOrPort = /^(?:[^.]*(?:\d|\*)|_[^.]+\._(?:tcp|udp))$/;

/** Returns a pattern for the names of the manifests' Services, and of those that an operator may make. */
export function ownServicePattern(objects: Objects): string {
  const patterns = objects.flatMap((object) => {
    const name = RegExp.escape(object.metadata.name);
    if (isCustom(object)) return `${name}(?:-[a-z\\d-]+)?`;
    // Such a Service is only another name for a host, which often is its namesake in another namespace.
    if (textAt(object, "spec.type") === "ExternalName") return [];
    return isOfKind(object, "Service") ? name : RegExp.escape(textAt(object, "spec.serviceName")) || [];
  });
  return patterns.join("|") || "(?!)";
}

/** The variables of an object's containers hide the entries of ConfigMaps, also if only a running pod knows their values. */
function variablesOf(object: ManifestObject, entries: Variables): Variables {
  const own = mapsIn(object["spec"]).flatMap((map) => listAt(map, "env"));
  const valueOf = (given: unknown): string =>
    textAt(given, "value") || (entries.get(textAt(given, "valueFrom.configMapKeyRef.key")) ?? "*");
  return new Map([...entries, ...own.map((given) => [textAt(given, "name"), valueOf(given)] as const)]);
}

/** Fills in the variables whose values the manifests state, and replaces all other placeholders with `*`. */
function expanded(text: string, variables: Variables): string {
  const assigned = new Map([...text.matchAll(assignment)].map(([, name = "", value = ""]) => [name, value]));
  const fillIn = (_: string, inParentheses?: string, inBraces?: string, fallback?: string, bare?: string): string => {
    const name = inParentheses ?? inBraces ?? bare ?? "";
    const value = assigned.get(name) ?? variables.get(name) ?? fallback ?? "*";
    return /\s/.test(value) ? "*" : value;
  };
  return text.replaceAll(variable, fillIn).replaceAll(variable, fillIn).replaceAll(placeholder, "*");
}

/** Returns the texts that a pod may be told. Labels, annotations and images are not among them. */
function textsToldBy(object: ManifestObject): readonly NamedText[] {
  if (isOfKind(object, definitionKind)) return [];

  const content = contentOf(object);
  const hasContent = isOfKind(object, "ConfigMap", "Secret");
  const told = hasContent ? content : withMapsChanged(object, (map) => withoutKeys(map, /^(?:metadata|image\w*)$/));
  const keys = mapsIn(told).flatMap((map) => Object.keys(map).map((text) => ({ name: "", text })));
  return [...namedTextsIn(told), ...keys];
}

function placeInCluster(name: string, ownService: RegExp): Host["inCluster"] {
  const [, before = "", namespaceOfFullName] = fullName.exec(name) ?? [];
  if (namespaceOfFullName !== undefined) return { service: before.replace(/.*\./, ""), namespace: namespaceOfFullName };

  const [namespace = "", service = "", ...rest] = name.split(".").toReversed();
  const isPodOfService = rest.length === 0 && podOrPort.test(service) && ownService.test(namespace);
  const fits = rest.length === 0 || podOrPort.test(rest.toReversed().join("."));
  return fits && !isPodOfService && !isIPv4(name) && !topLevelDomain.test(namespace) ? { service, namespace } : null;
}

function hostsInText({ name: key, text }: NamedText, ownService: RegExp): readonly Omit<Host, "object">[] {
  const line = `${key}=${text.replaceAll(/^[ \t]*(?:#|\/\/).*/gm, "")}`;

  return [...line.matchAll(dottedName)].flatMap(({ 1: written = "", 2: port, index }) => {
    const name = written.toLowerCase();
    const isName = /\.[a-z*][^.]*$/.test(name) && !fileExtension.test(name);
    if (index < key.length || !(isName || isIPv4(name)) || loopback.test(name)) return [];

    const inCluster = placeInCluster(name, ownService);
    const isOwn = inCluster !== null && ownService.test(inCluster.service);
    const before = line.slice(Math.max(0, index - contextLength), index);
    // In source code, `host = db.host` reads a field.
    const mayBeValue = !sourceFile.test(key) || /["']$/.test(before);
    const isHost =
      port !== undefined ||
      fullName.test(name) ||
      (isOwn && name.split(".").length > 2) ||
      startOfUrl.test(before) ||
      (mayBeValue && startOfAddress.test(before));
    if (!isHost) return [];

    // A product's site is often called like its Service, as in https://shop.dev.
    const mayBeSite = before.endsWith("https://") && port === undefined && name.split(".").length === 2;
    // A domain without a Service, as in `--domain=live.svc.cluster.local`, is one that the pods give themselves.
    const isOwnDomain = fullName.test(name) && /^\*?$/.test(inCluster?.service ?? "");
    const isKnown = inCluster !== null && !/\*|^kube-/.test(inCluster.namespace);
    const showsOwnNamespace = isKnown && (isOwnDomain || (isOwn && !mayBeSite));
    const mayBeSecret = isSecretName(key) && !startOfAddress.test(`${key}=`) && !startOfUrl.test(before);
    return { name, port: Number(port) || null, inCluster, showsOwnNamespace, mayBeSecret };
  });
}

/** Returns the hosts that `objects` mention, without those of Kubernetes itself, and without the run's own short names. */
export function hostsIn(objects: Objects, all: Objects = objects): readonly Host[] {
  const ownService = new RegExp(`^(?:${ownServicePattern(all)})$`);
  const configMaps = all.filter((object) => isOfKind(object, "ConfigMap"));
  const entries = new Map(configMaps.flatMap((object) => Object.entries(contentOf(object))));

  const hosts = objects.flatMap((object) => {
    const variables = variablesOf(object, entries);
    const texts = textsToldBy(object).map(({ name, text }) => ({ name, text: expanded(text, variables) }));
    return texts.flatMap((text) => hostsInText(text, ownService)).map((host) => ({ ...host, object }));
  });
  return hosts.filter(({ name, inCluster }) => {
    const [pod = "", service = "", ...rest] = name.split(".");
    const isPodOfRun = rest.length === 0 && podOrPort.test(pod) && ownService.test(service);
    return !isPodOfRun && !platformHosts.includes(`${inCluster?.service}.${inCluster?.namespace}`);
  });
}

/** Returns a pattern for these hosts. The name of a Service matches with and without the domain of the cluster. */
export function patternOfHosts(hosts: readonly AllowedHost[]): RegExp {
  const stems = hosts.map(({ host }) => RegExp.escape(host.replace(/(?:\.svc(?:\..*)?|\.)$/, "")));
  return new RegExp(String.raw`(?<![\w.*-])(?:${stems.join("|") || "(?!)"})(?=\.svc\b|\.?(?![\w.-]))`, "g");
}

export const isInNamespaces = ({ inCluster }: Host, namespaces: readonly string[]): boolean =>
  inCluster !== null && namespaces.includes(inCluster.namespace);

/** Matches the names that lead to no known place: the cluster's bare domain, and those whose end only a pod knows. */
const vagueName = /^(?:svc\.)?cluster\.local$|\*[^.]*(?:$|\.svc\b|\.pod\.)|\*\.cluster\.local$/;

export const hostsOutside = (hosts: readonly Host[], namespaces: readonly string[]): readonly Host[] =>
  hosts.filter((host) => !vagueName.test(host.name) && !host.mayBeSecret && !isInNamespaces(host, namespaces));
