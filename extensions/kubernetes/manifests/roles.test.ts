// Shows which pods get faults and clients in typical manifests, and how the user overrules that.
import { expect, test } from "vitest";
import { object, read, resource, service, store, workload } from "./testing/objects.js";

const dialling = (host: string) => ({ container: { env: [{ name: "URL", value: `tcp://${host}:80` }] } });
const barePod = object("Pod", "lone", { spec: { containers: [{ image: "lone" }] } });
const application = [
  store("postgres"),
  service("postgres"),
  workload("Deployment", "shop", 2, dialling("postgres")),
  service("shop"),
  workload("Deployment", "mailer", 1, dialling("postgres")),
];

test("in an application, the API gets the clients, and tools get no faults", () => {
  const tools = [
    workload("Job", "schema", 1),
    workload("DaemonSet", "logs", 1),
    workload("Deployment", "pg-exporter", 1),
  ];

  const { notes, tiers } = read([...application, ...tools]);

  expect(notes).toEqual([
    "gets requests and faults  shop-1, shop-2 (in front of the databases and queues)",
    "gets only faults          postgres-0, postgres-1, postgres-2 (a database or a queue)",
    "gets only faults          mailer-1 (behind no Service)",
    "is left alone             schema (a job)",
    "is left alone             logs (a DaemonSet)",
    "is left alone             pg-exporter-1 (named like a dashboard or a monitor)",
  ]);
  expect(tiers).toMatchObject({ "shop-2": "shop", "postgres-0": "postgres" });
});

const exposed = (name: string) => service(name, { type: "LoadBalancer" });
const calling = (name: string, host: string, replicas = 1) => workload("Deployment", name, replicas, dialling(host));
const callingBoth = (name: string, host: string) => calling(name, `postgres:80,${host}`);
const database = [store("postgres"), service("postgres")];
const routes = (paths: Readonly<Record<string, string>>) =>
  object("Ingress", "door", {
    spec: {
      rules: [
        { http: { paths: Object.entries(paths).map(([path, name]) => ({ path, backend: { service: { name } } })) } },
      ],
    },
  });

// prettier-ignore
test.each([
  ["an exposed application, although it is named like a worker", "task-board",
    [...database, calling("task-board", "postgres"), exposed("task-board"), calling("search", "postgres"), service("search")]],
  ["an application, although it is named like a coordinator", "link-manager",
    [...database, calling("link-manager", "postgres"), service("link-manager")]],
  ["exposed replicas, although they are named like a monitor", "dashboard",
    [...database, calling("dashboard", "postgres", 2), exposed("dashboard")]],
  ["the caller, and not the API that it calls", "shop",
    [calling("shop", "tax-api"), service("shop"), workload("Deployment", "tax-api", 2), service("tax-api")]],
  ["the web server, and not its pool for a database outside", "web",
    [calling("web", "pgbouncer"), service("web"), calling("pgbouncer", "db.corp.example"), service("pgbouncer")]],
  ["the service on the main route", "site",
    [calling("stream", "x"), service("stream"), calling("site", "x"), service("site"), routes({ "/live": "stream", "/": "site" })]],
  ["the caller, although it is named like a coordinator", "order-manager",
    [...database, callingBoth("order-manager", "users"), service("order-manager"), calling("users", "postgres"), service("users")]],
  ["the service on the main route, although one on a side route calls it", "site",
    [...database, callingBoth("live", "site"), service("live"), calling("site", "postgres"), service("site"), routes({ "/live": "live", "/": "site" })]],
  ["the only user of a database if nothing is exposed, although it is named like a monitor", "alerts",
    [workload("StatefulSet", "postgres", 1), service("postgres"), calling("alerts", "postgres"), service("alerts")]],
  ["a proxy that nothing calls", "haproxy", [...database, calling("haproxy", "postgres"), service("haproxy")]],
  ["a store, and not the sentinels that call it", "redis",
    [store("redis"), service("redis"), calling("redis-sentinel", "redis", 3), service("redis-sentinel")]],
  ["a primary, and not the standbys that call it", "main",
    [store("main"), service("main"), calling("standby", "main", 2), service("standby")]],
])("the clients go to %s", (_, server, documents) => {
  expect(read(documents).stated.serve).toEqual([server]);
});

const withImage = (name: string, image: string, host: string) =>
  workload("Deployment", name, 1, { container: { ...dialling(host).container, image } });
const withDatabaseOutside = { container: { env: [{ name: "DATABASE_URL", valueFrom: { secretKeyRef: {} } }] } };
const thumbnails = [workload("Deployment", "thumbnails", 1), service("thumbnails")];
const proxyFirst = { pod: { containers: [{ image: "nginx" }, { image: "shop", ...dialling("postgres").container }] } };

// prettier-ignore
test.each([
  ["a monitor", "alerts", [...database, calling("alerts", "postgres"), calling("search", "postgres"), service("search")]],
  ["a console", "shop-ui", [...database, withImage("shop-ui", "shop", "postgres"), withImage("mailer", "shop", "postgres")]],
  ["a balancer", "payment-router", [...database, calling("payment-router", "postgres", 2)]],
  ["an operator", "tour-operator", [...database, calling("tour-operator", "postgres", 2)]],
  ["a worker, with its database outside", "tasks", [workload("Deployment", "tasks", 1, withDatabaseOutside), ...thumbnails]],
  ["a backend, without a database", "data-entry", [calling("data-entry", "thumbnails"), ...thumbnails]],
  ["a worker, and calls nothing", "task-api", [workload("Deployment", "task-api", 1), ...thumbnails]],
  ["its sidecar", "shop", [...database, workload("Deployment", "shop", 2, proxyFirst)]],
])("the only entrance gets clients and faults, although it is named like %s", (_, name, documents) => {
  const { stated } = read([...documents, exposed(name)]);

  expect(stated).toMatchObject({ serve: [name], exclude: [] });
});

test.each(["alert-worker", "provisioner"])("the replicas of %s get faults, because they work on the data", (name) => {
  expect(read([...application, calling(name, "postgres", 2)]).stated.nodes).toContain(name);
});

test.each(["pgadmin", "postgres-ui", "studio"])(
  "the exposed console %s of a replicated store is left alone",
  (name) => {
    const { stated } = read([...database, calling(name, "postgres"), exposed(name)]);

    expect(stated).toMatchObject({ serve: ["postgres"], exclude: [name] });
  },
);

test("a pod that the API server calls gets no faults, whatever it is called", () => {
  const webhooks = [{ clientConfig: { service: { name: "guard" } } }];
  const guard = [
    workload("Deployment", "guard", 1),
    service("guard"),
    object("ValidatingWebhookConfiguration", "it", { webhooks }),
  ];

  expect(read([...application, ...guard], { allow: ["cluster-objects"] }).stated.exclude).toEqual(["guard"]);
});

test("objects of different kinds may share a name, and their owners keep it", () => {
  const { owners } = read([store("db"), workload("Deployment", "db", 1), resource("Base", "db", { size: 1 })]);

  expect(owners.map(({ name, members }) => [name, ...members].join(" "))).toEqual([
    "db db-0 db-1 db-2",
    "db db-deployment-1",
    "db db-base-1",
  ]);
});

test("the name of a release says nothing about a role", () => {
  const { stated } = read([
    store("monitor-zookeeper"),
    workload("Deployment", "monitor-broker", 2, { container: { image: "broker" } }),
  ]);

  expect(stated).toEqual({ nodes: ["monitor-zookeeper", "monitor-broker"], serve: ["monitor-broker"], exclude: [] });
});

test.each([
  ["only waits", workload("Deployment", "hut", 1, { container: { command: ["sleep", "infinity"] } })],
  ["makes load", workload("Deployment", "loadgenerator", 1, dialling("shop"))],
  ["only delivers pages", workload("Deployment", "portal", 1)],
])("a pod that %s gets no faults", (_, tool) => {
  const ingress = object("Ingress", "door", { spec: { defaultBackend: { service: { name: "shop" } } } });

  expect(read([...application, ingress, tool]).stated.exclude).toEqual([tool.metadata.name]);
});

test("the user is told that a kill wipes a database without a volume", () => {
  expect(read([workload("StatefulSet", "db", 3)]).notes).toContain(
    "db has no volume for data, so it loses its files whenever it is killed",
  );
});

test("the StatefulSets of several zones serve as one tier", () => {
  const { servers, tiers } = read(["kv-a", "kv-b"].map((name) => store(name, { container: { image: "kv" } })));

  expect(servers).toHaveLength(6);
  expect(tiers).toBeUndefined();
});

test.each([
  [
    "a StatefulSet begins at its first ordinal",
    store("db", { spec: { ordinals: { start: 4 } } }),
    ["db-4", "db-5", "db-6"],
  ],
  ["a bare Pod keeps its name", barePod, ["lone"]],
  [
    "a custom resource has as many as it counts",
    resource("Base", "db", { instances: 2, storage: { size: "1Gi" } }),
    ["db-1", "db-2"],
  ],
  [
    "a single section stands for its resource",
    resource("Base", "db", { sets: [{ name: "a", count: 2 }] }),
    ["db-1", "db-2"],
  ],
  [
    "each enabled section has its own",
    resource("Base", "db", { meta: { size: 1 }, sql: { size: 1 }, cache: { size: 1, enabled: false } }),
    ["db-meta-1", "db-sql-1"],
  ],
])("names of pods: %s", (_, owner, nodes) => {
  expect(read([owner]).nodes).toEqual(nodes);
});

test("the replicas of a topic are no pods", () => {
  expect(() => read([resource("BrokerTopic", "orders", { replicas: 3 })])).toThrow("found no pods");
});

test("a custom resource without a count gets a note", () => {
  expect(read([store("db"), resource("Cache", "hot", {})], { allow: ["kind:Cache"] }).notes).toContain(
    "Cache hot states no number of pods; if it has any, count them in x-minos.pods",
  );
});

test("stated sets replace those that were guessed for their resource", () => {
  const pods = { "db-data": { selector: "tier=data", names: ["a", "b"], replaceable: true } };

  const { owners } = read([resource("Base", "db", { size: 5 }), { "x-minos": { pods } }]);

  expect(owners).toEqual([
    {
      kind: "Base",
      name: "db-data",
      isCustom: true,
      members: ["a", "b"],
      selector: { tier: "data" },
      whyIrreplaceable: null,
    },
  ]);
});

test("an operator is known by its rights, whatever it is called", () => {
  const manifests = read([
    workload("Deployment", "boss", 1, { pod: { serviceAccountName: "account" } }),
    object("RoleBinding", "binding", { subjects: [{ name: "account" }], roleRef: { name: "role" } }),
    object("Role", "role", { rules: [{ apiGroups: ["example.org"] }, { resources: ["pods"], verbs: ["create"] }] }),
    resource("Base", "db", { instances: 1 }),
  ]);

  expect(manifests).toMatchObject({ operator: { namespace: null, name: "boss" }, nodes: ["db-1"], others: ["boss-1"] });
});

test("an operator among the manifests is never taken for its namesake in the cluster", () => {
  const { operator } = read([store("db"), workload("Deployment", "boss", 1), "x-minos: {operator: ops/boss}"]);

  expect(operator).toEqual({ namespace: null, name: "boss" });
});

test("a Service may serve if it is declared, or if an operator may make it", () => {
  const choice = { serve: ["service/db-rw"] };

  expect(read([resource("Base", "db", { instances: 2 })], choice).servers).toEqual(["db-rw"]);
  expect(read([store("db"), service("db-rw")], choice).servers).toEqual(["db-rw"]);
  expect(() => read([store("db")], choice)).toThrow('--serve: the manifests have no Service "db-rw"');
});

test("an option overrules x-minos, and must name something", () => {
  const documents = [...application, "x-minos: {nodes: [postgres]}"];

  expect(read(documents, { exclude: ["postgres-1"] }).nodes).toEqual(["postgres-0", "postgres-2"]);
  expect(read(documents, { targets: ["mailer"] }).nodes).toEqual(["mailer-1"]);
  expect(() => read(documents, { targets: ["post"] })).toThrow('--targets: unknown name "post"');
});

test("the stated form of the roles gives the same roles", () => {
  const { nodes, servers, stated } = read(application, { exclude: ["postgres-1"], serve: ["service/shop"] });

  expect(read([...application, { "x-minos": stated }])).toMatchObject({ nodes, servers });
});

const onlyBackupsLast = {
  pod: { volumes: [{ name: "scratch", emptyDir: {} }] },
  container: {
    volumeMounts: [
      { name: "scratch", mountPath: "/data" },
      { name: "disk", mountPath: "/backups" },
    ],
  },
};

test.each([
  ["a pod with a claim may be deleted", store("it"), true],
  ["a stateless pod may be deleted", workload("Deployment", "it", 1, dialling("postgres")), true],
  [
    "an operator's pod with storage may be deleted",
    resource("Base", "it", { size: 1, storage: { size: "1Gi" } }),
    true,
  ],
  ["a bare Pod is never deleted", barePod, false],
  ["a StatefulSet without a claim keeps its pods", workload("StatefulSet", "it", 1, dialling("postgres")), false],
  ["a claim for backups does not save the data", store("it", onlyBackupsLast), false],
  ["a Deployment that relies on nothing may hold data", workload("Deployment", "it", 1), false],
  ["ephemeral storage does not last", resource("Base", "it", { size: 1, storage: { type: "ephemeral" } }), false],
])("%s", (_, owner, isReplaceable) => {
  const found = read([...application, owner]).owners.find(({ name }) => name === owner.metadata.name);

  expect(found?.whyIrreplaceable).toEqual(isReplaceable ? null : expect.any(String));
});
