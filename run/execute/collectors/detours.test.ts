// Each case lists who has called whom while n1 and n2 were cut off from each other.
import { expect, test } from "vitest";
import { parseTraffic } from "../../../cluster/index.js";
import { findDetours, type Cut, type ReadContainer } from "./detours.js";

interface Circumstances extends Partial<Cut> {
  /** The bytes that a service has sent for 10,000 that it has received. Default: as many. */
  readonly sent?: Readonly<Record<string, number>>;
  readonly wereClosedBefore?: boolean;
}

/** `calls` is a text such as "n1>proxy proxy>n2". Each container has its name as its address, and `clients` is none. */
function wayWith(calls: string, { sent = {}, wereClosedBefore = false, ...cut }: Circumstances = {}) {
  const pairs = calls.split(" ").map((call) => call.split(">"));
  const names = [...new Set(pairs.flat())].filter((name) => name !== "clients");
  const after = names.map((name): ReadContainer => {
    const connections = pairs
      .filter((pair) => pair.includes(name))
      .map(([caller = "", callee = ""]) => ({
        id: `${caller} ${callee}`,
        remoteAddress: caller === name ? callee : caller,
        isDialled: caller === name,
        isOpen: false,
      }));
    const payloadBytes = { received: 10_000, sent: sent[name] ?? 10_000 };
    return { name, addresses: [name], isUsualCaller: name === "haproxy", connections, payloadBytes };
  });
  const before = after.map((container) => ({
    ...container,
    connections: wereClosedBefore ? container.connections : [],
    payloadBytes: { received: 0, sent: 0 },
  }));

  const nodes = ["n1", "n2", "n3"];
  const [detour] = findDetours(before, after, { links: ["n1>n2"], nodes, servers: nodes, services: undefined, ...cut });
  return detour?.through.join(" ") ?? null;
}

const withTiers = { nodes: ["n1", "n2", "app"], services: { n1: "db", n2: "db", app: "app" } };

test.for<[string, string, string, Circumstances?]>([
  ["a proxy", "n1>proxy proxy>n2", "proxy"],
  ["a proxy that only the other node calls", "n2>proxy proxy>n1", "proxy"],
  ["a broker", "n1>broker n2>broker", "broker"],
  ["a chain of proxies", "n1>a a>b b>n2", "a b"],
  ["a queue and its consumer", "n1>queue copier>queue copier>n2", "queue copier"],
  ["a service that copies from one node to the other", "mirror>n1 mirror>n2", "mirror"],
  ["a balancer that the nodes call too", "clients>lb n1>lb lb>n1 lb>n2", "lb"],
  ["a node of another tier", "n1>app n2>app", "app", withTiers],
])("%s is a detour", ([, calls, through, circumstances]) => {
  expect(wayWith(calls, circumstances)).toBe(through);
});

test.for<[string, string, Circumstances?]>([
  ["a balancer that the clients call", "lb>n1 lb>n2", { servers: ["lb"] }],
  ["a pool behind an application", "clients>web web>pool pool>n1 pool>n2"],
  ["a balancer that only checks the nodes' health", "haproxy>n1 haproxy>n2"],
  ["an application that gets faults, and calls both nodes", "app>n1 app>n2", withTiers],
  ["a collector of logs", "n1>logs n2>logs", { sent: { logs: 500 } }],
  ["a collector of logs beside a balancer", "n1>logs clients>lb lb>n1 lb>n2"],
  ["a broker that has sent nothing", "n1>broker n2>broker", { sent: { broker: 0 } }],
  ["a registry that was called only before the cut", "n1>registry n2>registry", { wereClosedBefore: true }],
  ["the replica that a bridge leaves connected", "n1>n3 n3>n2"],
  ["the cut link itself", "n1>n2"],
])("%s is no detour", ([, calls, circumstances]) => {
  expect(wayWith(calls, circumstances)).toBeNull();
});

test("the kernel's tables tell who has opened each connection, and how much payload has passed", () => {
  const rest = "00000000:00000000 00:00000000 00000000     0        0 7 1";
  const tables = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode
   0: 00000000:1F40 00000000:0000 0A ${rest}
   1: 0200000A:1F40 0300000A:9C40 06 ${rest}
   2: 0200000A:9C41 0500000A:2329 02 ${rest}
   3: 0100007F:9C42 0100007F:1F40 01 ${rest}
   0: 0000000000000000FFFF00000200000A:9C43 0000000000000000FFFF00000400000A:2329 01 ${rest}
    lo: 9000 10 0 0 0 0 0 0 9000 10 0 0 0 0 0 0
  eth0: 1660 10 0 0 0 0 0 0  760 10 0 0 0 0 0 0
`;

  expect(parseTraffic(tables)).toMatchObject({
    connections: [
      { remoteAddress: "10.0.0.3", isDialled: false, isOpen: false },
      { remoteAddress: "10.0.0.4", isDialled: true, isOpen: true },
    ],
    payloadBytes: { received: 1_000, sent: 100 },
  });
});
