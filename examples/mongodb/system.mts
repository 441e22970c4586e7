// A MongoDB replica set. With mongod on your PATH, in this folder:
//   npm install && npx minos run --system ./system.mts
import { setTimeout as sleep } from "node:timers/promises";
import type { Address, System } from "minos-suite";
import type { Document, MongoClient } from "mongodb";
import { connect, driverFor } from "./client.mjs";

const drivers = new Map<string, MongoClient>();
const hostOf = ({ host, port }: Address): string => `${host}:${port}`;

/** Runs an admin command. Each node keeps its driver, because connecting is slow. */
async function ask(address: Address, command: Document, signal: AbortSignal): Promise<Document> {
  const driver = drivers.get(hostOf(address)) ?? driverFor(address);
  drivers.set(hostOf(address), driver);
  await driver.connect(); // does nothing if it is connected
  return driver.db("admin").command(command, { signal });
}

const system: System = {
  name: "mongodb",
  version: "8.3",
  buildHash: null,
  initialValue: null,
  functions: ["get", "put", "cas"],
  // All members share one list of addresses, and one port serves everything.
  peerAddressing: "shared",
  ports: { client: 27017, peer: 27017, admin: 27017 },
  electsLeaders: true,
  onlyLeaderServes: true,
  stopSignal: "SIGTERM",
  timing: { electionTimeoutMs: 8000, bootTimeoutMs: 120_000, stopTimeoutMs: 60_000 },
  defaults: { nodes: 3, time_limit_ms: 120_000, rate_per_s: 50, operation_timeout_ms: 5000 },
  crashPatterns: [/"s":"F"/], // log lines of the severity "fatal"
  filesToCollect: [],
  wipedNodeMayRejoin: false,
  refuses: (nodes, replication) => (nodes === replication ? null : "all nodes are one replica set"),
  groupOfKey: () => 0,
  connect,

  launch: ({ listen, dataDirectory }) => ({
    program: { kind: "executable", path: "mongod" },
    args: [
      "--replSet=minos",
      `--dbpath=${dataDirectory}`,
      `--bind_ip=${listen.client.host}`,
      `--port=${listen.client.port}`,
      "--nounixsocket",
      "--wiredTigerCacheSizeGB=0.25",
      "--oplogSize=64",
      "--quiet",
      "--setParameter=diagnosticDataCollectionEnabled=false",
      // By default, a node waits 15 s for its clients before it stops.
      "--setParameter=shutdownTimeoutMillisForSignaledShutdown=1000",
    ],
    environment: {},
    files: [],
  }),

  async setUp(clients, signal, { nodes, addressOf }) {
    const addresses = [...clients.values()];
    const [first] = addresses as [Address];
    const members = nodes.map((node, _id) => ({ _id, host: hostOf(addressOf(node)) }));
    const settings = { electionTimeoutMillis: 4000, heartbeatIntervalMillis: 1000 };
    await ask(first, { replSetInitiate: { _id: "minos", members, settings } }, signal);
    for (;;) {
      const all = await Promise.all(addresses.map((one) => ask(one, { hello: 1 }, signal)));
      if (all.every((one) => one.primary && (one.isWritablePrimary || one.secondary))) return;
      await sleep(200, undefined, { signal });
    }
  },

  async status(admin, signal, { node, nodes }) {
    // `hosts` has the order of `nodes`. It is missing until setUp has run.
    const { hosts = [], primary } = await ask(admin, { hello: 1 }, signal);
    const leader = nodes[hosts.indexOf(primary)] ?? null;
    return { node, ready: true, groups: [{ group: 0, members: nodes, leader }] };
  },
};

export default system;
