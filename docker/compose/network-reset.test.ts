// Shows which requests reset the network of a node, depending on who owns its namespace and who may configure it.
import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import type { Service } from "./file/model.js";
import { resetAfterExit, resetAfterPowerCut, type FilterOf } from "./network-reset.js";

const db = nodeName("db");

/** Resets `db`. Only the service `filtered` has a filter, which gives these answers, or reports a complete reset. */
async function reset(
  how: typeof resetAfterExit,
  services: Readonly<Record<string, Service>>,
  { filtered = "db", answers = {} }: { filtered?: string; answers?: Readonly<Record<string, string[]>> } = {},
) {
  const requests: unknown[] = [];
  const request = async (name: string | number) => {
    requests.push(name);
    return answers[name] ?? (name === "destroy-sockets" ? ["ok"] : []);
  };
  const filterOf: FilterOf = (service) =>
    service === filtered ? Promise.resolve({ request, close: () => undefined }) : undefined;

  const result = await how({ name: "test", services }, db, filterOf);
  return { requests, result };
}

test("an ordinary service can leave only sockets behind", async () => {
  expect(await reset(resetAfterExit, { db: {} })).toEqual({ requests: ["destroy-sockets"], result: [] });
});

test.for<Service>([
  { cap_add: ["NET_ADMIN"] },
  { cap_add: ["cap_net_admin"] },
  { cap_add: ["ALL"] },
  { privileged: true },
])("a service with %j also has its configuration restored", async (service) => {
  const { requests } = await reset(resetAfterExit, { db: service });

  expect(requests).toEqual(["destroy-sockets", "restore-network"]);
});

test("what the filter could not reset is left over", async () => {
  const answers = { "destroy-sockets": ["ok", "7001:TIME_WAIT"], "restore-network": ["route"] };

  const { result } = await reset(resetAfterExit, { db: { privileged: true } }, { answers });

  expect(result).toEqual([
    { description: "a TCP socket in TIME_WAIT at port 7001", port: 7001 },
    { description: "a changed route" },
  ]);
});

test("the configuration stays if another service in the namespace may have made it", async () => {
  const services = { db: { privileged: true }, vpn: { network_mode: "service:db", cap_add: ["NET_ADMIN"] } };

  expect(await reset(resetAfterExit, services)).toEqual({
    requests: ["destroy-sockets"],
    result: [{ description: "its addresses, routes and rules, which it shares with vpn" }],
  });
});

test("a node in the namespace of another keeps its sockets after a kill, and loses them in a power cut", async () => {
  const services = { db: { network_mode: "service:gateway" }, gateway: {} };

  expect(await reset(resetAfterExit, services, { filtered: "gateway" })).toEqual({ requests: [], result: null });
  expect(await reset(resetAfterPowerCut, services, { filtered: "gateway" })).toEqual({
    requests: ["destroy-sockets"],
    result: [],
  });
});

test("after a power cut in the machine's namespace, any socket may be left", async () => {
  const { result } = await reset(resetAfterPowerCut, { db: { network_mode: "host" } }, { filtered: "another" });

  expect(result).toBe("any-socket");
});
