// Shows which objects a run makes without consent, which it leaves out, and for which it is refused.
import { expect, test } from "vitest";
import { describeObjects } from "./read.js";
import { object, read, store } from "./testing/objects.js";

const custom = (group: string, kind: string, spec: object, name = "it") =>
  object(kind, name, { apiVersion: `${group}/v1`, spec });
const broker = custom("rabbitmq.com", "RabbitmqCluster", { replicas: 3 }, "mq");
const issuer = custom("cert-manager.io", "Issuer", { selfSigned: {} }, "own");
const labelledQueue = (label: string) =>
  object("Queue", "it", { apiVersion: "rabbitmq.com/v1" }, { labels: { [label]: "mq" } });

function isMade(given: ReturnType<typeof object>, allow: readonly string[] = []): boolean {
  const objects = describeObjects(read([store("db"), broker, issuer, given], { allow }));
  return objects.some((line) => line.startsWith(`${given.kind} it`));
}

test.each([
  ["a known operator's resource", custom("postgresql.cnpg.io", "Cluster", { instances: 3 })],
  ["an unknown resource with pods", custom("example.org", "Base", { replicas: 3, image: "base:1" })],
  ["a queue on the run's own broker", custom("rabbitmq.com", "Queue", { rabbitmqClusterReference: { name: "mq" } })],
  ["a queue whose label tells its operator of the run's broker", labelledQueue("rabbitmq.com/cluster")],
  ["a certificate that the run signs itself", custom("cert-manager.io", "Certificate", { issuerRef: { name: "own" } })],
  ["Endpoints without addresses", object("Endpoints", "it", { subsets: [] })],
])("%s is made without consent", (_, given) => {
  expect(isMade(given)).toBe(true);
});

test.each([
  ["a bucket in a cloud", custom("s3.cloud.example", "Bucket", { name: "real" })],
  ["a kind below k8s.io", custom("snapshot.storage.k8s.io", "VolumeSnapshot", {})],
  ["a namesake of a harmless kind", custom("serving.example", "Service", {})],
  ["a release of a chart", custom("helm.example", "HelmRelease", { values: { replicas: 3, image: "base:1" } })],
  ["a certificate from an authority", custom("cert-manager.io", "Certificate", { issuerRef: { name: "acme" } })],
  [
    "a certificate from a namesake of the run's issuer",
    custom("cert-manager.io", "Certificate", { issuerRef: { name: "own", group: "ca.cloud.example" } }),
  ],
  ["Endpoints with addresses", object("Endpoints", "it", { subsets: [{ addresses: [{ ip: "192.0.2.7" }] }] })],
])("%s is left out unless its kind is allowed", (_, given) => {
  expect(isMade(given, ["cluster-objects", "host-access"])).toBe(false);
  expect(isMade(given, [`kind:${given.kind}`])).toBe(true);
});

// prettier-ignore
test.each([
  ["may count something else than pods", custom("cloud.example", "MachinePool", { replicas: 3, image: "debian-12" })],
  ["may belong to a system outside", custom("rabbitmq.com", "Queue", { name: "mq", rabbitmqClusterReference: { name: "shared" } })],
  ["may count something else than pods", custom("platform.example", "Postgres", { replicas: 2, storage: "9Gi", region: "eu-1" })],
  ["may count something else than pods", custom("fleet.example", "Spread", { replicas: 2, image: "a:1", placement: { clusters: ["eu"] } })],
  ["may belong to a system outside", custom("rabbitmq.com", "Queue", { rabbitmqClusterReference: { connectionSecret: { name: "mq" } } })],
  ["may belong to a system outside", custom("rabbitmq.com", "Queue", { serverRef: { kind: "ExternalBroker", name: "mq" } })],
  ["may belong to a system outside", labelledQueue("app.kubernetes.io/instance")],
  ["refers to the namespace hub", custom("rabbitmq.com", "Queue", { rabbitmqClusterReference: { name: "mq", namespace: "hub" } })],
  ["refers to the namespace logs", custom("kibana.k8s.elastic.co", "Kibana", { count: 1, elasticsearchRef: { namespace: "logs" } })],
  ["may act on other namespaces", custom("example.org", "Base", { size: 1, image: "a:1", watchAllNamespaces: true })],
  ["may act on other namespaces", custom("example.org", "Base", { size: 1, image: "a:1", ruleNamespaceSelector: {} })],
  ["refers to the host mq.corp.example", custom("rabbitmq.com", "User", { cluster: "mq", url: "https://mq.corp.example" })],
  ["asks its operator to let requests in", custom("example.org", "Base", { size: 1, image: "a:1", ingress: { enabled: true } })],
])("a resource that %s is refused, because the system would be another one without it", (doubt, given) => {
  expect(() => isMade(given)).toThrow(`${given.kind} it ${doubt}`);
  expect(isMade(given, [`kind:${given.kind}`])).toBe(true);
});

test("a resource whose affinity selects namespaces needs no consent", () => {
  const affinity = { podAntiAffinity: [{ topologyKey: "zone", namespaceSelector: {} }] };

  expect(isMade(custom("example.org", "Base", { size: 1, image: "a:1", affinity }))).toBe(true);
});

test("the user's statement that a resource has pods counts as evidence", () => {
  const documents = [custom("example.org", "Base", {}), "x-minos: { pods: { it: { count: 2 } } }"];

  expect(read(documents).nodes).toEqual(["it-1", "it-2"]);
});

test("a hook that calls another host needs a consent, because the kubelet makes that call", () => {
  const lifecycle = { preStop: { httpGet: { host: "registry.corp.example", port: 80 } } };

  expect(() => read([store("db", { container: { lifecycle } })])).toThrow("its machine to registry.corp.example");
});

test("a note names the objects that pods need and the manifests lack, but not the optional ones", () => {
  const envFrom = [
    { configMapRef: { name: "settings" } },
    { secretRef: { name: "extra", optional: true } },
    { secretRef: { name: "login" } },
  ];
  const pod = {
    serviceAccountName: "account",
    volumes: [{ name: "old", persistentVolumeClaim: { claimName: "files" } }],
  };

  const { notes } = read([store("db", { container: { envFrom }, pod }), object("Secret", "login")]);

  expect(notes.at(-1)).toMatch(/makes it: ServiceAccount account, ConfigMap settings, PersistentVolumeClaim files$/);
});
