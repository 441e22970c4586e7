// The roles of common shapes of compose files. tools/guessed-roles.ts measures the guess on public ones.
import { expect, test } from "vitest";
import { parse } from "yaml";
import { describeRoles } from "../roles/index.js";
import { mocksAmong } from "./guess.js";
import { rolesFileText } from "../init.js";
import type { ObservedService, ObservedServices } from "./service-facts.js";
import type { Service } from "./model.js";
import { rolesOf, type ServiceChoice } from "./roles.js";

type Services = Readonly<Record<string, Service>>;

const published = { ports: [{ target: 80 }] };
const after = (...names: readonly string[]) => ({ depends_on: Object.fromEntries(names.map((name) => [name, {}])) });
const three = (stem: string, service: Service = {}): Services =>
  Object.fromEntries([1, 2, 3].map((at) => [`${stem}${at}`, { image: stem, ...service }]));
const runs = (line: string, more: Service = {}): Service => ({ image: "one", command: line.split(" "), ...more });
const data = { volumes: [{ type: "volume", source: "own", target: "/data" }] };

function rolesIn(
  services: Services,
  choice: ServiceChoice = {},
  observations: ObservedServices = {},
  own: unknown = {},
) {
  const joined = Object.entries(services).map(
    ([name, one]) => [name, { networks: { default: null }, ...one }] as const,
  );
  return rolesOf({ name: "p", services: Object.fromEntries(joined), "x-minos": own }, "c.yml", {
    ...choice,
    observations,
  });
}

const dbs = "db1 db2 db3";

// prettier-ignore
test.each<[string, Services, servers: string, nodes: string]>([
  ["a dashboard is left alone", { ...three("db"), console: { image: "grafana/grafana", ...after("db1") } }, dbs, dbs],
  ["so is a lone service of any name that only uses the replicas",
    { ...three("db", published), lens: { image: "lens", ...published, environment: { AT: "db1:80" } } }, dbs, dbs],
  ["a manager that nothing uses is a console of the replicas",
    { ...three("db", published), "db-manager": { image: "db-manager", ...published, ...after("db1") } }, dbs, dbs],
  ["a console gets no clients, although it has the only published port",
    { engine: { image: "flow/engine" }, web: { image: "flow/web", ...published, ...after("engine") } }, "engine", "engine"],
  ["neither does the console of a system that is itself a monitor",
    { alertmanager: { image: "alertmanager" }, ui: { image: "x", ...published, ...after("alertmanager") } }, "alertmanager", "alertmanager"],
  ["a job is known by its name", { ...three("db"), init: { image: "busybox" } }, dbs, dbs],
  ["a job is known by its command", { ...three("db"), form: runs("db-cli create db1", { image: "db" }) }, dbs, dbs],
  ["a node that others dial is no job, whatever its name",
    { bootstrap: runs("agent"), ...three("db", runs("agent -join bootstrap")) }, `bootstrap ${dbs}`, `bootstrap ${dbs}`],
  ["one published port stands for all replicas", { ...three("db"), db1: { image: "db", ...published } }, dbs, dbs],
  ["coordinators get only faults", { ...three("db"), ...three("keeper", published) }, dbs, `${dbs} keeper1 keeper2 keeper3`],
  ["coordinators beside a viewer are the system",
    { ...three("zk", published), lens: { image: "lens", ...published, ...after("zk1") } }, "zk1 zk2 zk3", "zk1 zk2 zk3"],
  ["a standby gets no clients", { primary: { image: "db" }, standby: { image: "db" } }, "primary", "primary standby"],
  ["a load balancer gets only clients", { ...three("db"), lb: { image: "x", ...published, ...after("db1") } }, "lb", dbs],
  ["of the programs of one image, the gateway gets the clients",
    { master: runs("master"), names: runs("names -m master"), s3: runs("s3 -n names") }, "s3", "master names s3"],
  ["else the front of the longest chain does",
    { a: { image: "a", ...data }, b: { image: "b", ...after("a") }, c: { image: "c", ...after("b") } }, "c", "a b c"],
  ["an application that is built here gets the clients", { ...three("db"), app: { build: {}, ...after("db1") } }, "app", `${dbs} app`],
  ["a database that is built here does not, if replicas use it",
    { ...three("app", after("db")), db: { build: {} } }, "app1 app2 app3", "app1 app2 app3 db"],
  ["a coordinator that only uses the others takes the requests",
    { ...three("db", runs("db")), coordinator: runs("route", after("db1")) }, "coordinator", `${dbs} coordinator`],
  ["a monitor whose data the replicas need gets faults",
    { ...three("db", after("monitor")), monitor: { image: "x", ...data } }, dbs, `${dbs} monitor`],
  ["a service that the file ties to no other gets faults", { ...three("db"), cache: { image: "x" } }, dbs, `${dbs} cache`],
  ["a server in another network is another system", { ...three("db"), solo: { image: "db", command: ["x"], networks: { other: null } } }, dbs, dbs],
  ["an exposed service with a database outside gets the clients, although it is named like a worker",
    { tasks: { image: "a", ...published, environment: { DB_HOST: "pg.example" } }, thumbnails: { image: "b", ...published } }, "tasks", "tasks thumbnails"],
  ["a database inside the file is none outside",
    { ...three("db", published), lens: { image: "lens", ...published, environment: { DB_HOST: "db1" } } }, dbs, dbs],
  ["a monitor alone is the system", { prometheus: { image: "prometheus" } }, "prometheus", "prometheus"],
])("%s", (_, services, servers, nodes) => {
  expect(rolesIn(services)).toMatchObject({ servers: servers.split(" "), nodes: nodes.split(" ") });
});

const backends = { db: { image: "postgres:16", ...published, ...data }, queue: { image: "rabbitmq:4", ...published } };
const api = { image: "shop/api", ...published, ...after("db", "queue") };

// prettier-ignore
test.each<[string, Services, servers: string, nodes: string]>([
  ["a worker gets faults, although nothing depends on it",
    { api, worker: { build: {}, ...after("queue") } }, "api", "api worker"],
  ["a consumer gets faults, and is not taken for a job",
    { api, consumer: { image: "shop/mail", environment: { BROKER: "amqp://queue" } } }, "api", "api consumer"],
  ["a second API on the database gets faults",
    { api, reports: { image: "shop/reports", ...published, ...after("db") } }, "api", "api reports"],
  ["a scheduler that differs from the API only in a variable gets no clients",
    { api, clock: { ...api, ports: [], environment: { ROLE: "clock" } } }, "api", "api clock"],
  ["the API gets the clients even if only the databases publish ports",
    { api: { ...api, ports: [], expose: [80] } }, "api", "api"],
  ["two caches of one image are not taken for the replicas under test",
    { api: { ...api, ...after("db", "hot", "cold") }, hot: { image: "redis", ...published }, cold: { image: "redis", ...published } },
    "api", "api hot cold"],
  ["a console of the database is left alone",
    { api, look: { image: "x/postgres-commander", ...published, ...after("db") } }, "api", "api"],
  ["a backup is left alone, although it uses the database", { api, backup: { build: {}, ...after("db") } }, "api", "api"],
  ["a worker that waits for the API gets no clients, even if the API publishes no port",
    { api: { ...api, ports: [] }, cron: { image: "shop/api", command: ["tick"], ...after("api") } }, "api", "api cron"],
  ["a receiver with only a UDP port gets no clients, although it waits for the API",
    { api, syslog: { ...api, ports: [{ target: 514, protocol: "udp" }], environment: { ROLE: "syslog" }, ...after("api", "db") } }, "api", "api syslog"],
  ["a pool behind the web server gets faults, and no clients although it publishes a port",
    { web: { ...api, ...after("pgbouncer") }, pgbouncer: { image: "pgbouncer", ...published, ...after("db") } }, "web", "web pgbouncer"],
  ["the only exposed service gets the clients, although it is named like a backend",
    { storage: api, thumbnails: { image: "shop/thumbnails", expose: [80], ...after("queue") } }, "storage", "storage thumbnails"],
  ["an exposed service gets the clients, although it is named like a coordinator", { "link-manager": api }, "link-manager", "link-manager"],
  ["the only entrance is no tool, although it is named like a monitor", { alerts: api }, "alerts", "alerts"],
  ["the only entrance gets faults, although it is named like a balancer", { "car-pool": api }, "car-pool", "car-pool"],
  ["a worker gets faults, although it is named like a monitor",
    { api, "alert-worker": { image: "shop/alerts", ...after("queue") } }, "api", "api alert-worker"],
  ["a second entrance that is named like a console is left alone", { api, admin: { ...api, image: "x" } }, "api", "api"],
  ["the caller gets the clients, although the service that it calls is built here and publishes a port",
    { orders: { ...api, ...after("db", "stock") }, stock: { build: {}, ...published, ...after("db") } }, "orders", "orders stock"],
  ["the caller gets the clients, although it is named like a worker",
    { "task-api": { ...api, ...after("db", "users") }, users: { ...api, image: "users" } }, "task-api", "task-api users"],
  ["a worker gets no clients, although it publishes a port and waits for the API",
    { api, worker: { image: "worker", ...published, ...after("db", "api") } }, "api", "api worker"],
  ["a job that seeds the data is left alone", { api, seed: { image: "curl" } }, "api", "api"],
  ["a mail catcher is left alone", { api, mail: { image: "axllent/mailpit", ...published } }, "api", "api"],
  ["a front end is left alone, and its API gets the clients",
    { api, frontend: { build: {}, ...published, ...after("api") } }, "api", "api"],
])("in an application, %s", (_, services, servers, nodes) => {
  const roles = rolesIn({ ...backends, ...services });

  expect(roles).toMatchObject({ servers: servers.split(" "), nodes: ["db", "queue", ...nodes.split(" ")] });
});

const shop = { ...three("db"), zk: { image: "zk" }, ui: { image: "ui" }, late: { image: "db" } };

test("each replica is known by the name of its service, which its certificate has", () => {
  const { serviceNames } = rolesIn({ api: { ...api, scale: 2 }, ...backends });

  expect(serviceNames).toEqual({ "api-1": "api", "api-2": "api", db: "db", queue: "queue" });
});

test("what the user states overrules the guess", () => {
  expect(rolesIn(shop, { serve: ["ui"] }).servers).toEqual(["ui"]);
  expect(rolesIn(shop, { targets: ["db1", "ui"] })).toMatchObject({ nodes: ["db1", "ui"], servers: ["db1"] });
});

test("the table names each service once, with its role and the reason", () => {
  expect(describeRoles(rolesIn(shop, { exclude: ["late"] }))).toEqual([
    "gets requests and faults  db1, db2, db3 (in front of the coordinators)",
    "gets only faults          zk (named like a coordinator)",
    "is left alone             ui (named like a dashboard or a monitor)",
    "is left alone             late (as configured)",
  ]);
});

test("the replicas behind a load balancer are named as possible servers if they answer the client too", () => {
  const services = {
    lb: { image: "nginx", ...published, ...after("app1", "app2", "app3") },
    ...three("app", after("db")),
    db: { image: "postgres", ...data },
  };
  const answering: ObservedService = { hasEnded: false, ports: ["1"], dials: [], volumes: [], answersClient: true };

  const roles = rolesIn(services, {}, { lb: answering, app1: answering, app2: answering, app3: answering });

  expect(roles.servers).toEqual(["lb"]);
  expect(describeRoles(roles)).toContain(
    "gets only faults          app1, app2, app3 (uses a database or a queue; it also answered the client, so list it under serve if it promises the same)",
  );
});

test("of two services with a port, the one that shares its image with the worker gets the clients", () => {
  const inFront = { ...published, ...after("db") };
  const services = {
    events: { image: "forum-events", ...inFront },
    web: runs("bin/serve", inFront),
    jobs: runs("bin/jobs", after("db")),
    db: { image: "postgres" },
  };

  expect(rolesIn(services).servers).toEqual(["web"]);
});

test("a boot overrules the names, and the written file gives the same roles without it", () => {
  const quiet: ObservedService = { hasEnded: false, ports: [], dials: [], volumes: [], answersClient: false };
  const zk = { ...quiet, answersClient: true, ports: ["1"], dials: ["db1"], volumes: ["/data"] };
  const observations = { late: { ...quiet, hasEnded: true }, zk };
  const roles = rolesIn(shop, {}, observations);
  const expected = { servers: ["zk"], nodes: ["db1", "db2", "db3", "zk"] };
  expect(roles).toMatchObject(expected);
  const text = rolesFileText(roles, observations);
  expect(text).toContain('- "zk" # answered the client; listens on 1; talks to db1; has a volume at /data\n');
  expect(text).toContain('- "late" # ended with code 0\n');
  expect(rolesIn(shop, {}, {}, (parse(text) as Record<string, unknown>)["x-minos"])).toMatchObject(expected);
});

test("the written file names a mock as the outside service, but not the job that fills it", () => {
  const services = { api, hooks: { image: "wiremock/wiremock" }, "mock-setup": { image: "curl" } };
  const mocks = mocksAmong({ name: "shop", services }, ["hooks", "mock-setup"], {});

  const written = parse(rolesFileText(rolesIn(services), {}, undefined, mocks)) as Record<string, unknown>;

  expect(rolesIn(services, {}, {}, written["x-minos"]).outside.mocks).toEqual(["hooks"]);
});
