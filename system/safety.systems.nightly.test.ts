// What docs/security.md promises about the real systems. The folder of each run is one that only its
// owner can enter.
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectToNats } from "@nats-io/transport-node";
import { connect as connectToRabbitMq } from "amqplib";
import { createConnection } from "mariadb";
import { Client } from "pg";
import { expect, test } from "vitest";
import { listPids, namesIn, readProcess, readText, textOf, type Address } from "../cluster/index.js";
import { until } from "../cluster/testing/until.js";
import { withDescendants } from "../cluster/local/index.js";
import type { RunAddresses } from "../run/index.js";
import { lenientPlan, runDirectoryOf, startMinos, temporaryFolder } from "../test/testing/minos.js";
import { catalogue } from "./catalogue.js";
import { describeInstalled } from "./testing/installed.js";

interface Node {
  readonly client: Address;
  readonly data: string;
}

const jsonAt = (path: string): unknown => JSON.parse(readFileSync(path, "utf8"));
const outcomeOf = (login: Promise<unknown>): Promise<string> => login.then(() => "accepted", String);

async function answerOfRedis(address: Address): Promise<string> {
  const socket = connect(address);
  socket.write("PING\r\n");
  return String(await once(socket, "data").finally(() => socket.destroy()));
}

function answerOfPostgresql({ client }: Node): Promise<string> {
  const session = new Client({ ...client, user: "postgres", password: "postgres" });
  return outcomeOf(session.connect().finally(() => void session.end()));
}

/** What each interface says to a caller who does not know the password, and what it must say. */
const strangers: Readonly<Record<string, (node: Node) => readonly (readonly [Promise<string>, RegExp])[]>> = {
  postgresql: (node) => [[answerOfPostgresql(node), /authentication failed/]],
  patroni(node) {
    const file = join(node.data, "patroni.yml");
    const { restapi, etcd3 } = jsonAt(file) as { restapi: { listen: string }; etcd3: { hosts: [string] } };
    const post = async (url: string, body: string) => (await fetch(`http://${url}`, { method: "POST", body })).text();
    return [
      [answerOfPostgresql(node), /authentication failed/],
      [post(`${restapi.listen}/reload`, ""), /no auth header/],
      [post(`${etcd3.hosts[0]}/v3/kv/range`, '{"key":"AA=="}'), /user name is empty/],
    ];
  },
  redis({ client, data }) {
    const sentinel = { ...client, port: Number(/^port (\d+)/m.exec(readText(join(data, "sentinel.conf")) ?? "")?.[1]) };
    return [client, sentinel].map((address) => [answerOfRedis(address), /NOAUTH/]);
  },
  nats: ({ client }) => [
    [outcomeOf(connectToNats({ servers: textOf(client) }).then((one) => one.close())), /Authorization Violation/i],
  ],
  rabbitmq: ({ client }) => [
    [outcomeOf(connectToRabbitMq(`amqp://${textOf(client)}`).then((one) => one.close())), /ACCESS.REFUSED/],
  ],
  galera: ({ client }) =>
    ["minos", "root"].map((user) => [
      outcomeOf(createConnection({ ...client, user, connectTimeout: 30_000 }).then((one) => one.end())),
      /denied|not allowed/,
    ]),
};

function processesOfNodes(run: string): readonly number[] {
  const { children } = jsonAt(join(run, "owner.json")) as { children: { what: string; pid: number }[] };
  const all = listPids().flatMap((pid) => readProcess(pid) ?? []);
  const isNode = (pid: number) => children.some((child) => child.pid === pid && /^n\d/.test(child.what));
  return withDescendants(all, ({ pid }) => isNode(pid)).map(({ pid }) => pid);
}

const filesBelow = (folder: string): readonly string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/** The password, as the first node has it in its environment or its configuration. */
function passwordOf(pids: readonly number[], data: string): string | undefined {
  const files = ["redis.conf", "server.conf", "setup.sql"].map((name) => join(data, name));
  const texts = [...files, ...pids.map((pid) => `/proc/${pid}/environ`)].map(readText).join();
  return /(?:password|requirepass|identified by)\W+([\w-]{32,})/i.exec(texts)?.[1];
}

function start(name: string, environment = {}) {
  const cwd = temporaryFolder();
  const args = ["--nemesis", "none", "--time-limit", "5s", "--rate", "20", "--operation-timeout", "10s"];
  return startMinos(["run", "--system", name, ...lenientPlan(), ...args], { cwd, environment });
}

for (const entry of await catalogue()) {
  const { name } = entry;
  await describeInstalled(entry, name, () => {
    test("no process has a capability or is root, and the password is needed and stays secret", async () => {
      const started = start(name);
      const run = await runDirectoryOf(started);
      await started.errMatches(/nodes? up in/);
      await until("the run has addresses", () => existsSync(join(run, "addresses.json")));
      const { client } = jsonAt(join(run, "addresses.json")) as RunAddresses;
      const data = join(run, "nodes/n1/data");
      const pids = processesOfNodes(run);
      const read = (file: string): string => pids.map((pid) => readText(`/proc/${pid}/${file}`)).join("\n");
      const status = read("status");
      const commands = read("cmdline");
      const password = passwordOf(pids, data);
      expect.soft(new Set(status.match(/(?<=^Cap(?:Inh|Prm|Eff|Amb):\t)\w+/gm))).toEqual(new Set(["0".repeat(16)]));
      expect.soft(status.match(/^[UG]id:.*\t0\b/gm)).toBeNull();
      const node = { client: client["n1"] ?? expect.fail(), data };
      for (const [answer, refusal] of strangers[name]?.(node) ?? []) expect.soft(await answer).toMatch(refusal);

      const { out, err } = await started.ended;
      expect(out + err).toMatch(/\([1-9]\d* ok, /);
      if (!(name in strangers)) return;
      if (password === undefined) expect.fail("the nodes have no password");
      const shared = filesBelow(run).filter((path) => !/\/nodes\/n\d\/data\//.test(path));
      expect([commands, out, err, ...shared.map(readText)].filter((text) => text?.includes(password))).toEqual([]);
    });

    if (name !== "postgresql" && name !== "patroni") return;
    test("Ctrl-C during initdb leaves nothing in /dev/shm or in the temporary folder", async () => {
      const before = namesIn("/dev/shm");
      const TMPDIR = temporaryFolder();
      const started = start(name, { TMPDIR });
      const run = await runDirectoryOf(started);
      const hasSharedMemory = (pid: number) => readText(`/proc/${pid}/maps`)?.includes("/dev/shm/PostgreSQL");
      const patiently = { withinMs: 120_000, everyMs: 20 };
      await until("initdb has shared memory", () => processesOfNodes(run).some(hasSharedMemory), patiently);
      started.child.kill("SIGINT");
      await started.ended;
      expect
        .soft(namesIn("/dev/shm").filter((file) => file.startsWith("Postgre") && !before.includes(file)))
        .toEqual([]);
      expect(namesIn(TMPDIR).filter((file) => !file.startsWith("minos-"))).toEqual([]);
    });
  });
}
