// Shows that the objects of a run touch nothing outside its namespace without consent.
import { expect, test } from "vitest";
import { valueAt } from "./fields.js";
import { describeObjects } from "./read.js";
import { object, read, resource, service, store, workload } from "./testing/objects.js";

const inProd = [{ ...store("db"), metadata: { name: "db", namespace: "prod" } }, service("db")];
const consent = { allow: ["cluster-objects"] };

/** Returns an object as a run creates it, beside a database that was written for the namespace `prod`. */
const created = (given: ReturnType<typeof object>) =>
  read([...inProd, given], consent)
    .objectsIn("run")
    .find(({ metadata }) => metadata.name === given.metadata.name);

test.each([
  [
    "PEERS",
    "db-0.db.prod.svc.cluster.local,$(POD).$(SET).prod.svc",
    "db-0.db.run.svc.cluster.local,$(POD).$(SET).run.svc",
  ],
  ["URL", "sql://prod@db.prod:5432/prod", "sql://prod@db.run:5432/prod"],
  ["WATCH_NAMESPACES", "other,prod", "other,run"],
  ["SCRIPT", "kubectl get pods -n prod; find --namespace=prod", "kubectl get pods -n run; find --namespace=run"],
  ["STAGE", "prod", "prod"],
  ["API", "https://kubernetes.default.svc", "https://kubernetes.default.svc"],
  ["OTHER", "mail.pre-prod.svc", "mail.pre-prod.svc"],
])("the variable %s=%s becomes %s", (name, value, expected) => {
  const pod = created(object("Pod", "it", { spec: { containers: [{ env: [{ name, value }] }] } }));

  expect(valueAt(pod, "spec.containers")).toEqual([{ env: [{ name, value: expected }] }]);
});

test("a reference inside a Secret moves, and binary data stays", () => {
  const secret = created(object("Secret", "it", { data: { url: btoa("db.prod.svc"), key: "//79" } }));

  expect(secret?.["data"]).toEqual({ url: btoa("db.run.svc"), key: "//79" });
});

test("a binding for the whole cluster has no namespace, and its subjects move", () => {
  const binding = created(
    object("ClusterRoleBinding", "it", { subjects: [{ name: "prod", namespace: "prod" }] }, { namespace: "prod" }),
  );

  expect(binding).toEqual(object("ClusterRoleBinding", "it", { subjects: [{ name: "prod", namespace: "run" }] }));
});

test("the user is told that an operator with rights for the whole cluster is not confined", () => {
  const { notes } = read(
    [store("db"), workload("Deployment", "db-operator", 1), object("ClusterRoleBinding", "it")],
    consent,
  );

  expect(notes).toContain(
    "db-operator may also act on the resources of other namespaces, unless you limit it to its own",
  );
});

test("a webhook sees only the objects of the run", () => {
  const webhook = {
    clientConfig: { service: { namespace: "prod" } },
    rules: [{ resources: ["*"] }, { scope: "Cluster" }],
  };

  expect(created(object("MutatingWebhookConfiguration", "it", { webhooks: [webhook] }))?.["webhooks"]).toEqual([
    {
      clientConfig: { service: { namespace: "run" } },
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "run" } },
      rules: [{ resources: ["*"], scope: "Namespaced" }],
    },
  ]);
});

test("a Service gets no address, port or name outside the cluster", () => {
  const spec = {
    type: "LoadBalancer",
    externalIPs: ["192.0.2.1"],
    externalTrafficPolicy: "Local",
    ports: [{ port: 80, nodePort: 30_080 }],
  };
  const annotations = { "external-dns.alpha.kubernetes.io/hostname": "example.org" };

  expect(created(object("Service", "it", { spec }, { annotations }))).toEqual(
    object(
      "Service",
      "it",
      { spec: { type: "ClusterIP", ports: [{ port: 80 }] } },
      { annotations: {}, namespace: "run" },
    ),
  );
});

test("only annotations that are known to stay inside are kept, also in a pod's template, and the others are named", () => {
  const known = { "checksum/config": "1", "helm.sh/resource-policy": "keep", "example.org/tuning": "fast" };
  const unknown = { "vault.example/inject": "true", "mesh.example.org/export": "all" };
  const given = resource("Base", "it", { size: 1, template: { metadata: { annotations: { ...known, ...unknown } } } });
  const annotationsWith = (allow: readonly string[]) =>
    valueAt(read([given], { allow }).objectsIn("run")[0], "spec.template.metadata.annotations");

  expect(annotationsWith([])).toEqual(known);
  expect(read([given]).notes.join()).toContain("keeps one): vault.example/inject, mesh.example.org/export");
  expect(annotationsWith(["annotation:vault.example/inject", "annotation:mesh.example.org"])).toEqual({
    ...known,
    ...unknown,
  });
});

test("an annotation that a pod reads itself is kept", () => {
  const annotations = { "shop.example/zone": "a" };
  const env = [{ name: "ZONE", valueFrom: { fieldRef: { fieldPath: "metadata.annotations['shop.example/zone']" } } }];

  expect(
    created(object("Pod", "it", { spec: { containers: [{ env }] } }, { annotations }))?.metadata.annotations,
  ).toEqual(annotations);
});

test("definitions come first and custom resources last, and what is left out gets a note", () => {
  const hook = (name: string) => ({
    ...workload("Job", name, 1),
    metadata: { name, annotations: { "helm.sh/hook": name } },
  });
  const others = [object("Ingress", "door"), object("Namespace", "prod"), object("CustomResourceDefinition", "bases")];

  const manifests = read(
    [resource("Base", "kv", { size: 1 }), ...inProd, hook("test"), hook("pre-delete"), hook("pre-install"), ...others],
    consent,
  );

  expect(describeObjects(manifests)).toEqual([
    "CustomResourceDefinition bases (for the whole cluster)",
    "Service db",
    "Job pre-install (pre-install)",
    "StatefulSet db (db)",
    "Base kv",
  ]);
  expect(manifests.notes.slice(-3)).toEqual([
    "left out, because Helm runs such a hook in no installation: Job test, Job pre-delete",
    "left out, because no request from outside may reach the run: Ingress door",
    "left out, because each run has a namespace of its own: Namespace prod",
  ]);
});

test("two different objects cannot share a name, even if their namespaces differ", () => {
  expect(() => read([...inProd, workload("StatefulSet", "db", 1)])).toThrow(
    /all\.yaml:5: StatefulSet db is also defined at .*all\.yaml:1/,
  );
});

test.each([
  ["belongs to the whole cluster", "cluster-objects", object("ClusterRole", "it")],
  ["uses hostPath", "host-access", store("it", { pod: { volumes: [{ hostPath: { path: "/" } }] } })],
  ["uses hostProcess", "host-access", resource("Base", "it", { size: 1, pod: { hostProcess: true } })],
  [
    "uses a port of the machines",
    "host-access",
    resource("Base", "it", { size: 1, listeners: [{ type: "nodeport" }] }),
  ],
  ["uses quobyte", "host-access", store("it", { pod: { volumes: [{ name: "old", quobyte: { volume: "real" } }] } })],
  ["uses BPF", "host-access", store("it", { container: { securityContext: { capabilities: { add: ["BPF"] } } } })],
  [
    "uses NET_ADMIN",
    "host-access",
    store("it", { container: { securityContext: { capabilities: { add: ["NET_ADMIN"] } } } }),
  ],
  ["uses hostIPC", "host-access", store("it", { pod: { hostIPC: true } })],
  ["uses hostPort", "host-access", store("it", { container: { ports: [{ hostPort: 80 }] } })],
  [
    "uses privileged",
    "host-access",
    store("it", { pod: { initContainers: [{ securityContext: { privileged: true } }] } }),
  ],
  [
    "uses SYS_TIME",
    "host-access",
    store("it", { container: { securityContext: { capabilities: { add: ["SYS_TIME"] } } } }),
  ],
  [
    "uses an existing volume",
    "host-access",
    object("PersistentVolumeClaim", "it", { spec: { accessModes: ["ReadWriteOnce"], volumeName: "real" } }),
  ],
  ["uses the priority high", "host-access", store("it", { pod: { priorityClassName: "high" } })],
])("an object that %s needs --allow %s", (reason, needed, given) => {
  expect(() => read([given, store("db")])).toThrow(`all.yaml:1: ${given.kind} it ${reason}`);
  expect(read([given, store("db")], { allow: [needed] }).allowed).toEqual([needed]);
});
