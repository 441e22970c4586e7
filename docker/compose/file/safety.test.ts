// Which fields of a compose file start without a consent, in each kind of container.
import { execFileSync } from "node:child_process";
import { mkdirSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { withAllContainers } from "./containers.js";
import { withPrivateCopies, withPrivateResources } from "./isolate.js";
import type { Model, Service } from "./model.js";
import { allowances, assertSafe, type Allowance } from "./safety.js";

const networks = {
  default: {},
  lan: { driver: "macvlan" },
  routed: { driver_opts: { "com.docker.network.bridge.gateway_mode_ipv4": "routed" } },
  plugged: { ipam: { driver: "infoblox" } },
};

/** Reads a project as `readProject` does, and returns what a run would start. */
function accepted(db: Service, allowed: readonly Allowance[] = [], more: object = {}): Model {
  const containers = withAllContainers({ name: "shop", services: { db: { image: "db", ...db } }, networks, ...more });
  const { model } = withPrivateResources(withPrivateCopies(containers, "/", allowed).model, allowed);
  assertSafe(model, "c.yml", allowed);
  return model;
}

const readOnly = (source: string, more: object = {}): Service => ({
  volumes: [{ type: "bind", source, target: "/in", read_only: true, ...more }],
});

function expectOnly(consent: Allowance, service: Service, more: object = {}): void {
  const others = allowances.filter((other) => other !== consent);
  expect(() => accepted(service, others, more)).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(`--allow ${consent}$`) as unknown }),
  );
  accepted(service, [consent], more);
}

describe("consents", () => {
  test.each<[Allowance, Service]>([
    ["sockets-and-devices", readOnly("/run/none.sock")],
    ["sockets-and-devices", readOnly("/dev/tty")],
    ["sockets-and-devices", readOnly("/run")],
    ["sockets-and-devices", readOnly("/")],
    ["sockets-and-devices", readOnly("/proc")],
    ["sockets-and-devices", { volumes: [{ type: "bind", source: "/sys/fs", target: "/sys/fs" }] }],
    ["sockets-and-devices", { devices: [{ source: "/dev/sdb" }] }],
    ["sockets-and-devices", { device_cgroup_rules: ["b 8:* rwm"] }],
    ["sockets-and-devices", { gpus: [{ count: -1 }] }],
    ["sockets-and-devices", { deploy: { resources: { reservations: { devices: [{ capabilities: ["gpu"] }] } } } }],
    ["sockets-and-devices", { use_api_socket: true }],
    ["external-volumes", { volumes_from: ["container:other"] }],
    ["external-volumes", { ipc: "container:other" }],
    ["external-networks", { networks: { lan: null } }],
    ["external-networks", { networks: { routed: null } }],
    ["external-networks", { networks: { plugged: null } }],
    ["external-networks", { network_mode: "container:other" }],
    ["external-networks", { network_mode: "shop_default" }],
    ["external-networks", { network_mode: "private" }],
    ["external-networks", { external_links: ["other"] }],
    ["host-network", { network_mode: "host" }],
    ["host-access", { network_mode: "bridge" }],
    ["host-access", { privileged: true }],
    ["host-access", { pid: "host" }],
    ["host-access", { pid: "container:other" }],
    ["host-access", { ipc: "host" }],
    ["host-access", { uts: "host" }],
    ["host-access", { userns_mode: "host" }],
    ["host-access", { cgroup_parent: "system.slice" }],
    ["host-access", { cap_add: ["IPC_LOCK", "cap_net_admin"] }],
    ["host-access", { cap_add: ["ALL"] }],
    ["host-access", { security_opt: ["systempaths=unconfined"] }],
    ["host-access", { runtime: "nvidia" }],
    ["host-access", { models: { llm: null } }],
    ["host-access", readOnly("/dev/null", { bind: { propagation: "rshared" } })],
  ])("only %s allows %j, in a service and in a step", (consent, fields) => {
    expectOnly(consent, fields);
    expectOnly(consent, { pre_start: [fields] });
  });

  test.each<Service>([
    { post_start: [{ command: ["x"], privileged: true }] },
    { pre_stop: [{ command: ["x"], privileged: true }] },
    { build: { context: "/app", privileged: true } },
    { build: { context: "/app", entitlements: ["security.insecure"] } },
  ])("only host-access allows %j", (fields) => expectOnly("host-access", fields));

  test("a secret whose file is a FIFO, or a folder that holds one, needs a consent", () => {
    const folder = realpathSync(temporaryFolder());
    mkdirSync(join(folder, "deep"));
    execFileSync("mkfifo", [join(folder, "deep/pipe")]);

    for (const file of [folder, join(folder, "deep/pipe")])
      expectOnly("sockets-and-devices", { secrets: [{ source: "key" }] }, { secrets: { key: { file } } });
  });

  test("nothing allows a service of a provider, whose options are not shown", () => {
    const service = { provider: { type: "cloud", options: { token: "hidden" } } };
    expect(() => accepted(service, allowances)).toThrow(/could not remove it after the run: db\.provider$/);
  });

  test("an ordinary service needs none", () => {
    const model = accepted({
      command: null,
      privileged: false,
      cap_add: ["IPC_LOCK", "SYS_NICE"],
      security_opt: ["no-new-privileges:true", "seccomp:unconfined"],
      ulimits: { memlock: -1 },
      sysctls: { "net.core.somaxconn": "1024" },
      ipc: "shareable",
      pid: "service:app",
      deploy: { resources: { limits: { memory: "1024" } } },
      networks: { default: { aliases: ["base"] } },
      "x-anything": { privileged: true },
      ...readOnly("/sys"),
    });
    expect(model.services["db"]?.cap_add).toEqual(["IPC_LOCK", "SYS_NICE"]);
  });

  test("a service tells no log server and no proxy of this machine about itself", () => {
    const service = { logging: { driver: "gelf" }, labels: { "traefik.enable": "true" } };
    expect(JSON.stringify(accepted(service))).not.toMatch(/gelf|traefik/);
    expect(accepted(service, ["sockets-and-devices"]).services["db"]?.labels).toEqual(service.labels);
  });
});

test.each<[string, Service, object]>([
  ["db.teleport", { teleport: true }, {}],
  ["db.constructor", { constructor: true }, {}],
  ["db-pre_start-0.teleport", { pre_start: [{ teleport: true }] }, {}],
  ["db.post_start.teleport", { post_start: [{ teleport: true }] }, {}],
  ["db.build.teleport", { build: { teleport: true } }, {}],
  ["db.volumes.bind.teleport", readOnly("/dev/null", { bind: { teleport: true } }), {}],
  ["db.networks.default.teleport", { networks: { default: { teleport: true } } }, {}],
  ["networks.own.teleport", { networks: { own: null } }, { networks: { own: { teleport: true } } }],
  [
    "volumes.own.teleport",
    { volumes: [{ type: "volume", source: "own", target: "/" }] },
    { volumes: { own: { teleport: 1 } } },
  ],
  ["configs.own.teleport", { configs: [{ source: "own" }] }, { configs: { own: { teleport: true } } }],
  ["teleport", {}, { teleport: true }],
])("the unknown field %s is refused by its name, whatever is allowed", (place, service, more) => {
  expect(() => accepted(service, allowances, more)).toThrow(`whether they are harmless: ${place}`);
});

describe("the containers of a run", () => {
  const done = { condition: "service_completed_successfully" };

  test("a step runs once for its service, after the service's dependencies and before all replicas", () => {
    const web = { image: "web", scale: 2, depends_on: { db: {} }, pre_start: [{}, { per_replica: true }, {}] };
    const { services } = withAllContainers({ name: "shop", services: { db: {}, web } });
    const waitsOf = (name: string) => Object.keys(services[name]?.depends_on ?? {}).toSorted();

    expect(waitsOf("web-pre_start-0")).toEqual(["db"]);
    expect(waitsOf("web-2-pre_start-1")).toEqual(["db", "web-pre_start-0"]);
    expect(waitsOf("web-pre_start-2")).toEqual(["db", "web-1-pre_start-1", "web-2-pre_start-1", "web-pre_start-0"]);
    for (const replica of ["web-1", "web-2"]) expect(services[replica]?.depends_on?.["web-pre_start-2"]).toEqual(done);
    expect(Object.keys(services)).toHaveLength(7);
    expect(Object.values(services).filter((service) => "pre_start" in service)).toEqual([]);
  });

  test("a step has the variables, mounts and networks of its service, but not its address, user or command", () => {
    const web = {
      build: { context: "/app" },
      user: "1000",
      command: ["serve"],
      environment: { A: "1", B: "1" },
      volumes: [{ type: "volume", target: "/data" }],
      networks: { default: { ipv4_address: "10.0.0.2" } },
      pre_start: [{ environment: { B: "2" } }, { image: "tools" }],
    };
    const { services } = withAllContainers({ name: "shop", services: { web } });
    const shared = { volumes: services["web"]?.volumes, networks: { default: null }, "x-minos-step-of": "web" };

    const environment = { A: "1", B: "2" };
    expect(services["web-pre_start-0"]).toEqual({ ...shared, build: web.build, environment, depends_on: {} });
    expect(services["web-pre_start-1"]).toMatchObject({ ...shared, image: "tools" });
    expect(services["web-pre_start-1"]).not.toHaveProperty("build");
  });

  test("a step writes to a private copy of the user's folder", () => {
    const source = realpathSync(temporaryFolder());
    const { services } = accepted({ pre_start: [{ volumes: [{ type: "bind", source, target: "/seed" }] }] });
    expect(services["db-pre_start-0"]?.volumes).toMatchObject([{ type: "volume", source: "minos-copy-1" }]);
  });

  test("Compose gets no top-level job, which it might schedule", () => {
    expect(accepted({}, [], { jobs: { purge: { privileged: true } } })).not.toHaveProperty("jobs");
  });
});
