// Decides whether Minos knows that an object stays inside its namespace.
//
// Any object may be an order to a controller, such as to create a queue on a shared broker or to join a load balancer.
// The controller runs outside the run, where nothing confines it, and undoes its work when Minos deletes the object. So
// an object is made without consent only on evidence, which is one of these:
//
//   - Its kind is one of Kubernetes itself that has no effect outside a namespace, or is a known operator's.
//   - It asks for pods.
//   - It describes something inside such an object of the run, as a topic does for a broker.
//
// Any other object is left out. If the system would plainly be another one without it, the run is refused instead.
import type { LocatedObject } from "./documents.js";
import { fieldsAt, isFields, mapsIn, namedTextsIn, textAt, textsIn, valueAt, type Fields } from "./fields.js";
import type { Extension } from "./extension.js";
import { hostsIn, hostsOutside } from "./hosts.js";
import { groupOf, isClusterWide, isCustom, isForOperatorOf, isOfKind, titleOf } from "./kinds.js";
import { originalNamespacesOf } from "./move.js";
import type { PodSet } from "./pod-sets.js";
import type { Need } from "./safety.js";
import type { Consent, ManifestObject } from "./types.js";

type Objects = readonly ManifestObject[];

const confinedKinds =
  `ConfigMap ControllerRevision CronJob DaemonSet Deployment Job Lease LimitRange NetworkPolicy PersistentVolumeClaim Pod
  PodDisruptionBudget PodTemplate ReplicaSet ReplicationController ResourceQuota Role RoleBinding Secret Service
  ServiceAccount StatefulSet`.split(/\s+/);

/** The kinds for which a well-known operator makes pods in the same namespace, by their API groups. */
const podOwningKinds: Readonly<Record<string, readonly string[]>> = {
  "acid.zalan.do": ["postgresql"],
  "cassandra.datastax.com": ["CassandraDatacenter"],
  "clickhouse.altinity.com": ["ClickHouseInstallation"],
  "crdb.cockroachlabs.com": ["CrdbCluster"],
  "databases.spotahome.com": ["RedisFailover"],
  "dragonflydb.io": ["Dragonfly"],
  "elasticsearch.k8s.elastic.co": ["Elasticsearch"],
  "etcd.database.coreos.com": ["EtcdCluster"],
  "k8s.mariadb.com": ["MariaDB"],
  "kafka.strimzi.io": ["Kafka", "KafkaNodePool", "KafkaConnect", "KafkaBridge"],
  "kibana.k8s.elastic.co": ["Kibana"],
  "mongodbcommunity.mongodb.com": ["MongoDBCommunity"],
  "mysql.oracle.com": ["InnoDBCluster"],
  "opensearch.opster.io": ["OpenSearchCluster"],
  "pgv2.percona.com": ["PerconaPGCluster"],
  "pingcap.com": ["TidbCluster"],
  "postgres-operator.crunchydata.com": ["PostgresCluster"],
  "postgresql.cnpg.io": ["Cluster", "Pooler"],
  "psmdb.percona.com": ["PerconaServerMongoDB"],
  "pxc.percona.com": ["PerconaXtraDBCluster"],
  "rabbitmq.com": ["RabbitmqCluster"],
  "redis.redis.opstreelabs.in": ["Redis", "RedisCluster", "RedisReplication", "RedisSentinel"],
  "scylla.scylladb.com": ["ScyllaCluster"],
  "zookeeper.pravega.io": ["ZookeeperCluster"],
};

/** Matches the kinds that describe something inside a database or a broker. */
const contentKind =
  /(?:Topic|Queue|Exchange|Binding|Vhost|Stream|Consumer|Connector|Database|Schema|Keyspace|Table|Index|Publication|Subscription|User|Role|Grant|Permission|Policy)$/;
/** Matches the names of the fields and labels by which such an object says where it belongs. */
const referenceField = /cluster|instance|server|ref(?:erence)?$/i;

const isKnownOwner = (object: ManifestObject): boolean =>
  podOwningKinds[groupOf(object)]?.includes(object.kind) ?? false;

/** A number of replicas may also count the machines of a cloud. These fields make sense only for pods. */
function describesPods(map: Fields): boolean {
  const paths = ["containers", "podTemplate", "affinity", "tolerations", "nodeSelector", "image.repository"];
  const amounts = ["resources.requests", "resources.limits", "volumeClaimTemplate", "volumeClaimTemplates"];
  const hasImage = Object.entries(map).some(
    ([key, value]) => /image(?:Name)?$/i.test(key) && /:\w/.test(textsIn(value).join()),
  );
  const hasVolume = textsIn([map["storage"], map["volume"]]).some((text) => /^\d+[MGT]i$/.test(text));
  return hasImage || hasVolume || [...paths, ...amounts].some((path) => valueAt(map, path) !== undefined);
}

/** Matches the fields that choose a cloud or other clusters. A database or a machine there has a disk and an image too. */
const placeField =
  /^(?:region|location|cloud(?:Name|Provider)?|provider(?:Config)?Ref|composition(?:Ref|Selector)|writeConnectionSecretToRef|(?:instance|machine)(?:Class|Type)|clusters|clusterSelector)$/;

/** Whether an unknown resource plainly asks for pods in its own namespace. */
function asksForPods(resource: ManifestObject): boolean {
  const sections = ["spec", "spec.parameters", "spec.placement"].map((path) => fieldsAt(resource, path));
  const namesPlace = sections.flatMap((section) => Object.keys(section)).some((field) => placeField.test(field));
  return !namesPlace && mapsIn(resource["spec"]).some(describesPods);
}

/** Endpoints with addresses would lead a Service, and so the clients, to servers outside the run. */
const isEmptyEndpoints = (object: ManifestObject): boolean =>
  isOfKind(object, "Endpoints", "EndpointSlice") && textsIn([object["subsets"], object["endpoints"]]).length === 0;

/** Whether cert-manager signs with a key in the namespace, and so asks no authority outside. */
function isSelfMadeCertificate(object: ManifestObject, all: Objects): boolean {
  if (groupOf(object) !== "cert-manager.io") return false;
  if (object.kind === "Issuer") return ["spec.selfSigned", "spec.ca"].some((path) => isFields(valueAt(object, path)));

  const isItsIssuer = ({ kind, metadata }: ManifestObject): boolean =>
    kind === "Issuer" &&
    metadata.name === textAt(object, "spec.issuerRef.name") &&
    ["", "Issuer"].includes(textAt(object, "spec.issuerRef.kind")) &&
    ["", groupOf(object)].includes(textAt(object, "spec.issuerRef.group"));
  return object.kind === "Certificate" && all.some((other) => isItsIssuer(other) && isSelfMadeCertificate(other, all));
}

/**
 * Whether the object tells its operator that it belongs to `owner`. A chart gives the name of its release to many things,
 * so that name proves nothing in a label of Helm, or as the name of a Secret, which may hold the address of any server.
 */
function refersTo(object: ManifestObject, owner: ManifestObject): boolean {
  const labels = Object.entries(object.metadata.labels ?? {}).filter(([name]) => isForOperatorOf(object, name));
  const fields = [...labels, ...Object.entries(fieldsAt(object, "spec"))];
  const references = fields.filter(([name]) => referenceField.test(name) && !/secret|configMap/i.test(name));

  return references.some(([, reference]) => {
    const isOfOwnersKind = ["", owner.kind].includes(textAt(reference, "kind"));
    return isOfOwnersKind && [reference, textAt(reference, "name")].includes(owner.metadata.name);
  });
}

/** The fields of a map that select namespaces, or switch all of them on. An empty selector selects them all. */
function fieldsForOtherNamespaces(map: Fields): readonly string[] {
  // The selector of an affinity or of a network policy only says beside whom a pod runs, or who may call it.
  const isAboutPeers = map["topologyKey"] !== undefined || map["podSelector"] !== undefined;
  const selectsNamespaces = (name: string): boolean =>
    /namespaceSelector$/i.test(name) && isFields(map[name]) && !isAboutPeers;
  const switchesAllOn = (name: string): boolean =>
    /(?:all|any)Namespaces?$|cluster(?:Wide|Scoped)$/i.test(name) && map[name] === true;

  return Object.keys(map).filter((name) => selectsNamespaces(name) || switchesAllOn(name));
}

/** Says which field of a custom resource asks its operator for something outside the namespace, or returns null. */
function whyReachesOut(resource: ManifestObject, originals: readonly string[]): string | null {
  const lists = namedTextsIn(resource["spec"]).filter(({ name }) => /namespaces?$/i.test(name));
  const namespaces = lists.flatMap(({ text }) => text.split(/, ?/)).filter((text) => /^[a-z\d*-]+$/.test(text));
  const foreign = namespaces.find((namespace) => !originals.includes(namespace));
  if (foreign !== undefined) return `refers to the namespace ${foreign}`;

  const [wideField] = mapsIn(resource["spec"]).flatMap((map) => fieldsForOtherNamespaces(map));
  if (wideField !== undefined) return `may act on other namespaces, because of its field ${wideField}`;

  const isSwitchedOn = (value: unknown): boolean =>
    value === true || (isFields(value) && Object.keys(value).length > 0 && value["enabled"] !== false);
  const entrances = mapsIn(resource["spec"]).filter(
    (map) =>
      /^(?:ingress|route)$/i.test(textAt(map, "type")) ||
      ["ingress", "route"].some((key) => isSwitchedOn(map[key])) ||
      Object.keys(map).some((key) => key.endsWith("LoadBalancer") && map[key] === true),
  );
  return entrances.length > 0 ? "asks its operator to let requests in from outside" : null;
}

export interface Screened {
  readonly kept: readonly LocatedObject[];
  /** The consents without which the objects in `kept` must not be made. */
  readonly needs: readonly Need[];
  /** A line for each kind that is left out. */
  readonly notes: readonly string[];
}

/** Sorts the objects by what Minos knows of them. `statedPods` is the user's word that a resource has pods. */
export function screenKinds(
  located: readonly LocatedObject[],
  sets: readonly PodSet[],
  statedPods: Extension["pods"],
  allowed: readonly Consent[],
): Screened {
  const all = located.map(({ object }) => object);
  const setsOf = (object: ManifestObject) => sets.filter((set) => set.object === object);
  const owners = all.filter((object) => isCustom(object) && (isKnownOwner(object) || setsOf(object).length > 0));
  const originals = originalNamespacesOf(all.filter((object) => !isCustom(object) || owners.includes(object)));
  const ownersOfGroup = (object: ManifestObject) => owners.filter((owner) => groupOf(owner) === groupOf(object));

  const whyOwnerIsInDoubt = (owner: ManifestObject): string | null => {
    const statements = setsOf(owner).map(({ name }) => statedPods[name]);
    const isStated = statements.some((stated) => (stated?.count ?? stated?.names ?? stated?.selector) !== undefined);
    const hasPods = isKnownOwner(owner) || isStated || asksForPods(owner);
    return (
      whyReachesOut(owner, originals) ??
      (hasPods ? null : "may count something else than pods; if they are pods, count them in x-minos.pods")
    );
  };
  const whyContentIsInDoubt = (content: ManifestObject): string | null => {
    if (!ownersOfGroup(content).some((owner) => refersTo(content, owner)))
      return "may belong to a system outside the run";
    const [host] = hostsOutside(hostsIn([content], all), originals);
    return whyReachesOut(content, originals) ?? (host === undefined ? null : `refers to the host ${host.name}`);
  };
  const isConfined = (object: ManifestObject): boolean =>
    isOfKind(object, ...confinedKinds) || isEmptyEndpoints(object) || isSelfMadeCertificate(object, all);

  const kept: LocatedObject[] = [];
  const needs: Need[] = [];
  const leftOut: ManifestObject[] = [];
  for (const { object, place } of located) {
    const consent = `kind:${object.kind}` as const;
    const isContent = isCustom(object) && contentKind.test(object.kind) && ownersOfGroup(object).length > 0;
    // safety.ts asks for the consent that the kinds of Kubernetes for the whole cluster need.
    const isSettled =
      allowed.includes(consent) || isConfined(object) || (!isCustom(object) && isClusterWide(object, all));
    if (!isSettled && !owners.includes(object) && !isContent) {
      leftOut.push(object);
      continue;
    }

    kept.push({ object, place });
    const whyInDoubt = owners.includes(object) ? whyOwnerIsInDoubt : whyContentIsInDoubt;
    const doubt = isSettled ? null : whyInDoubt(object);
    if (doubt !== null) needs.push({ consent, line: `${place}: ${titleOf(object)} ${doubt}` });
  }

  const notes = [...new Set(leftOut.map(({ kind }) => kind))].map((kind) => {
    const titles = leftOut.filter((object) => object.kind === kind).map(titleOf);
    return `left out, because it may act outside the run (--allow kind:${kind} makes it): ${titles.join(", ")}`;
  });
  return { kept, needs, notes };
}
