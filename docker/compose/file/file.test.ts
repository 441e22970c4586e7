import { describe, expect, test } from "vitest";
import { label, newIdentity } from "../../index.js";
import { tinySystem } from "../../../test/tiny-system/description.js";
import { unsupportedReasonsOf } from "../unsupported.js";
import { deriveProject } from "./derive.js";
import { firstPortOf, graceMsOf, withSingleContainers, type Model, type Service } from "./model.js";
import { allAwaited, keyOf, nextWave } from "./order.js";
import { rolesOf, type ServiceChoice } from "./roles.js";

const plain: Service = { image: "db", networks: { default: null } };
const modelOf = (services: Readonly<Record<string, Service>>, more: object = {}): Model => ({
  name: "shop",
  networks: { default: { name: "shop_default" } },
  services: Object.fromEntries(Object.entries(services).map(([name, service]) => [name, { ...plain, ...service }])),
  ...more,
});
const projectOf = (model: Model, choice: ServiceChoice = {}) => ({
  model: withSingleContainers(model),
  roles: rolesOf(model, "c.yml", choice),
});
const identity = newIdentity("run");
const derived = (model: Model, hasLoopDisks = false) =>
  deriveProject({
    project: projectOf(model),
    identity,
    filter: { image: "f", command: ["$x"] },
    clientCommand: null,
    hasLoopDisks,
    assertionsFileOf: (node) => `/run/$/${node}.jsonl`,
  });
const data = (source: string) => ({ volumes: [{ type: "volume", source, target: "/data" }] });

describe("roles", () => {
  const awaitsJob = { depends_on: { job: { condition: "service_completed_successfully" } } };
  const services = { app: { ...awaitsJob, deploy: { replicas: 2 } }, db: {}, job: {}, ui: {}, tests: {} };
  const rolesWith = (own: unknown, choice: ServiceChoice = {}) =>
    rolesOf(modelOf(services, { "x-minos": own }), "c.yml", choice);

  test("each replica gets faults and clients, but no job, excluded service or client", () => {
    const nodes = ["app-1", "app-2", "db"];
    expect(rolesWith({ exclude: ["ui"], client: "tests" })).toMatchObject({ nodes, servers: nodes, client: "tests" });
  });

  test("a tier names services, and a threshold has whole numbers", () => {
    const { tiers, thresholds } = rolesWith({ tiers: { front: ["app"] }, thresholds: { EVERY: [1, 9] } });
    expect([tiers, thresholds]).toEqual([{ "app-1": "front", "app-2": "front" }, { EVERY: [1, 9] }]);
    expect(() => rolesWith({ tiers: { front: ["ap"] } })).toThrow('x-minos.tiers.front: unknown service "ap"');
    for (const values of [[], ["1M"], [0.5], 3])
      expect(() => rolesWith({ thresholds: { EVERY: values } })).toThrow("expected a list of whole numbers");
  });

  test("an option overrules the file", () => {
    expect(rolesWith({ nodes: ["app", "db"] }, { exclude: ["db"], serve: ["ui"] })).toMatchObject({
      nodes: ["app-1", "app-2"],
      servers: ["ui"],
    });
    expect(rolesWith({ exclude: ["db"] }, { targets: ["db", "app-2"] }).nodes).toEqual(["db", "app-2"]);
  });

  test("x-minos says what the system promises", () => {
    const roles = rolesWith({ lease: "20s", claims_durability: true, needs_survivor: false });
    expect(roles).toMatchObject({ leaseMs: 20_000, claimsDurability: true, needsSurvivor: false });
    const tolerances = [{}, { clock_offset: "any" }, { clock_offset: "250ms", clock_drift: 0.1 }, { clock_drift: 0.1 }];
    expect(tolerances.map((fields) => rolesWith(fields).clockTolerance)).toEqual([
      undefined,
      { offsetMs: Infinity },
      { offsetMs: 250, drift: 0.1 },
      { drift: 0.1 },
    ]);
    expect(rolesWith({ consistency: "regular" }).promise).toEqual({ consistency: "regular" });
  });

  test.each([
    [{ node: ["db"] }, /x-minos\.node: expected only the fields nodes, serve/],
    [{ serve: "app" }, /x-minos\.serve: expected a list/],
    [{ serve: ["web"] }, /x-minos\.serve: unknown service "web"; use app, db/],
    [{ nodes: ["db"], exclude: ["db"] }, /db is listed to get faults, but it is also excluded/],
    [{ nodes: [] }, /no service to inject faults into/],
    [{ client: "app" }, /app has several replicas/],
    [{ election_timeout: "2" }, /"2" is not a duration/],
    [{ allow: ["all"] }, /unknown value "all"/],
  ])("x-minos %j is refused", (own, message) => {
    expect(() => rolesWith(own)).toThrow(message);
  });

  test.each([
    [{ _db: {} }, /cannot use the name _db/],
    [{ db: { network_mode: "none" } }, /no client can reach db/],
  ])("the services %j are refused", (given, message) => {
    expect(() => rolesOf(modelOf(given), "c.yml", {})).toThrow(message);
  });
});

describe("safety", () => {
  test("a run shares no name and no port with the user's project, and all that it makes has its labels", () => {
    const db = { ...data("kept"), container_name: "db", ports: [{ target: 5432, published: "5432" }] };
    const bridge = { name: "precious", driver_opts: { "com.docker.network.bridge.name": "precious" } };
    const made = derived(modelOf({ db }, { volumes: { kept: { name: "precious" } }, networks: { default: bridge } }));
    expect(JSON.stringify(made)).not.toContain("precious");
    const things = [made.services, made.networks ?? {}, made.volumes ?? {}].flatMap(
      (all) => Object.values(all) as Service[],
    );
    expect(things).toHaveLength(4);
    for (const thing of things) {
      expect(thing.container_name ?? thing["name"]).toContain(identity.cluster);
      expect(thing.labels).toMatchObject({ [label.cluster]: identity.cluster });
      expect(thing).not.toHaveProperty("ports");
    }
    expect(made.name).toContain(identity.cluster);
  });
});

describe("the derived project", () => {
  test("a node's filter has its network and all its names, and a sidecar joins that filter", () => {
    const db = { hostname: "h", sysctls: { "net.core.somaxconn": "9", "kernel.shmmax": "9" } };
    const own = { "x-minos": { nodes: ["db"] } };
    const { services } = derived(
      modelOf({ db, side: { network_mode: "service:db" }, app: { links: ["db:base"] } }, own),
    );
    expect(services["db-minos-filter"]).toMatchObject({
      hostname: "h",
      entrypoint: ["$$x"],
      sysctls: { "net.core.somaxconn": "9" },
    });
    expect(services["db-minos-filter"]?.networks).toEqual({ default: { aliases: ["db", "shop-db-1", "base"] } });
    expect(services["db"]).not.toHaveProperty("networks");
    expect(services["db"]?.sysctls).toEqual({ "kernel.shmmax": "9" });
    for (const name of ["db", "side"]) expect(services[name]?.network_mode).toBe("service:db-minos-filter");
  });

  test("a service in the engine's default network gets a filter there, and one in this machine's network gets none", () => {
    const { services } = derived(modelOf({ db: { network_mode: "bridge" }, app: { network_mode: "host" } }));

    expect(Object.entries(services).map(([name, service]) => [name, service.network_mode])).toEqual([
      ["db", "service:db-minos-filter"],
      ["db-minos-filter", "bridge"],
      ["app", "host"],
    ]);
  });

  test("who depends on a service depends on each of its replicas, and on no inactive service", () => {
    const app = { depends_on: { db: {}, inactive: { required: false } } };
    const { services } = withSingleContainers(modelOf({ db: { scale: 2 }, app }));
    expect(Object.keys(services["app"]?.depends_on ?? {})).toEqual(["db-1", "db-2"]);
    expect(services["db-2"]?.networks).toEqual({ default: { aliases: ["db", "db-2", "shop-db-2"] } });
  });

  test("the engine never runs the health check of a node, but keeps its command", () => {
    const healthcheck = { test: ["CMD", "ping"], interval: "1s", start_period: "1m" };
    const { services } = derived(
      modelOf({ db: { healthcheck }, ui: { healthcheck } }, { "x-minos": { exclude: ["ui"] } }),
    );
    expect(services["db"]?.healthcheck).toEqual({ test: ["CMD", "ping"], interval: "240h" });
    expect(services["ui"]?.healthcheck).toEqual(healthcheck);
  });

  test("a service starts with those that it needs started, and after those that it needs healthy or done", () => {
    const needs = (name: string, condition: string) => ({ depends_on: { [name]: { condition } } });
    const model = modelOf({
      ui: needs("app", "service_started"),
      app: needs("job", "service_completed_successfully"),
      job: needs("db", "service_healthy"),
      db: {},
      log: needs("db", "service_started"),
    });
    const met = allAwaited(model).map(keyOf).toReversed();
    const wave = (started: string[], count: number) => nextWave(model, new Set(started), new Set(met.slice(0, count)));
    expect(wave([], 0)).toEqual(["db", "log"]);
    expect(wave(["db", "log"], 0)).toEqual([]);
    expect(wave(["db", "log"], 1)).toEqual(["job"]);
    expect(wave(["db", "log", "job"], 2)).toEqual(["ui", "app"]);
  });

  test("only a node gets a file for assertions, and its own choice of one stays", () => {
    const variable = "ANTITHESIS_SDK_LOCAL_OUTPUT";
    const target = "/dev/minos-assertions.jsonl";
    const own = { environment: { [variable]: "/mine" } };
    const { services } = derived(modelOf({ db: {}, own, ui: {} }, { "x-minos": { exclude: ["ui"] } }));
    const mount = { type: "bind", source: "/run/$$/db.jsonl", target };
    expect(services["db"]).toMatchObject({ environment: { [variable]: target }, volumes: [mount] });
    expect(services["own"]).toMatchObject(own);
    expect(JSON.stringify(services["ui"])).not.toContain(target);
  });

  test("for power cuts, a node's volume is its loop disk", () => {
    const made = derived(modelOf({ db: data("kept") }, { volumes: { kept: {} } }), true);
    expect(made.volumes?.[made.services["db"]?.volumes?.[0]?.source ?? ""]).toMatchObject({ external: true });
  });

  test("the port of clients is the first of TCP, and a grace period may have several units", () => {
    expect(firstPortOf({ ports: [{ target: 53, protocol: "udp" }, { target: 80 }], expose: ["90"] })).toBe(80);
    expect([firstPortOf({ expose: ["53/udp", "90-95"] }), firstPortOf({})]).toEqual([90, 0]);
    expect([graceMsOf({ stop_grace_period: "1m30.5s" }), graceMsOf({})]).toEqual([90_500, 10_000]);
  });
});

test.each([
  ["cut-drop", { a: { network_mode: "host" }, b: {} }, {}, /a has no network of its own/],
  ["packet-loss", { a: {}, b: {} }, { networks: { default: { enable_ipv6: true } } }, /IPv6/],
  ["power-cut", { a: {}, b: {} }, {}, /a has no volume|lacks|needs Linux/],
  ["power-cut", { a: data("one"), b: data("one") }, {}, /a shares its volume with b|lacks|needs Linux/],
] as const)("%s is refused where it could miss: %j", (ability, services, more, reason) => {
  expect(unsupportedReasonsOf(projectOf(modelOf(services, more)), tinySystem())[ability]).toMatch(reason);
});

test("a service without a volume does not keep the power cuts from the others", () => {
  const project = projectOf(modelOf({ filer: data("one"), gateway: {} }));
  expect(unsupportedReasonsOf(project, tinySystem())["power-cut"] ?? "").not.toContain("volume");
});

test("a service is not removed from its group if Minos cannot bring it back", () => {
  const membership = { removedNode: "loses-disk", change: async () => undefined } as const;
  expect(unsupportedReasonsOf(projectOf(modelOf({ db: {} })), { ...tinySystem(), membership })).toMatchObject({
    "change-members": expect.stringContaining("decides its command"),
    "replace-member": expect.stringContaining("volumes of a compose file"),
  });
});

describe("x-minos.outside", () => {
  const modelWith = (own: object) => modelOf({ app: {}, cron: {}, bank: {} }, { "x-minos": own });

  test("the filter of a caller without faults runs the program that redirects, and that of a mock does not", () => {
    const { services } = derived(modelWith({ outside: ["bank", "smtp://mail.example"], exclude: ["cron"] }));

    expect(services["cron-minos-filter"]?.entrypoint).toEqual(["$$x"]);
    expect(services["bank-minos-filter"]?.entrypoint).not.toEqual(["$$x"]);
    expect(services["bank"]?.network_mode).toBe("service:bank-minos-filter");
  });

  test("a mock may have a dot in its name", () => {
    const model = modelOf({ app: {}, "bank.mock": {} }, { "x-minos": { outside: ["bank.mock"] } });

    expect(projectOf(model).roles.outside).toEqual({ mocks: ["bank.mock"], played: [] });
  });

  test.each([
    ["a misspelt service", { outside: ["bnak"] }, 'unknown service "bnak"'],
    ["an address of another protocol", { outside: ["ftp://bank.example"] }, "nor a URL of one host with https://"],
    ["an address with a wildcard", { outside: ["https://*.bank.example"] }, "nor a URL of one host with https://"],
    ["a host without its scheme", { outside: ["api.bank.example"] }, "nor a URL of one host with https://"],
    ["the URL of a service", { outside: ["http://bank:8080"] }, "write only its name"],
    ["a mock that is a node", { outside: ["bank"], nodes: ["app", "bank"] }, "is also listed as a node"],
  ])("%s is refused", (_, own, message) => {
    expect(() => projectOf(modelWith(own))).toThrow(message);
  });
});
