// What docs/security.md promises about the real systems. The folder of each run is one that only its
// owner can enter.
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { connect as connectToNats } from "@nats-io/transport-node";
import { connect as connectToRabbitMq } from "amqplib";
import { createConnection } from "mariadb";
import { Client } from "pg";
import { expect, test } from "vitest";
import { listPids, namesIn, readProcess, readText, textOf, type Address } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { withDescendants } from "../../cluster/local/index.js";
import { useOwnRegistry } from "../../cluster/local/testing/own-registry.js";
import type { RunAddresses } from "../../run/index.js";
import { runDirectoryOf, startMinos, temporaryFolder, type Started } from "../../test/testing/minos.js";
import type { CatalogueEntry } from "../common/entry.js";
import { describeInstalled } from "./installed.js";
import { entriesBelow } from "../../common/index.js";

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
  entriesBelow(folder)
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));

/** The password, as the first node has it in its environment or its configuration. */
function passwordOf(pids: readonly number[], data: string): string | undefined {
  const files = ["redis.conf", "server.conf", "setup.sql"].map((name) => join(data, name));
  const texts = [...files, ...pids.map((pid) => `/proc/${pid}/environ`)].map(readText).join();
  return /(?:password|requirepass|identified by)\W+([\w-]{32,})/i.exec(texts)?.[1];
}

/**
 * Follows a local run to its end. No process of a node may have a capability or be root, and the password must be
 * needed and stay secret. The nodes are inspected right after their boot, so the run must not begin with a fault.
 */
export async function expectSafeRun(name: string, started: Started): Promise<void> {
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
  const hasServed = readText(join(run, "history.jsonl"))?.includes('"type":"ok"');
  expect(hasServed, err).toBe(true);

  if (!(name in strangers)) return;
  if (password === undefined) expect.fail("the nodes have no password");
  const shared = filesBelow(run).filter((path) => !/\/nodes\/n\d\/data\//.test(path));
  expect([commands, out, err, ...shared.map(readText)].filter((text) => text?.includes(password))).toEqual([]);
}

/** The files in /dev/shm that PostgreSQL has mapped in this run. Other runs on the machine have such files too. */
function sharedMemoryOf(run: string): readonly string[] {
  const maps = processesOfNodes(run).map((pid) => readText(`/proc/${pid}/maps`));
  return maps.join("\n").match(/\/dev\/shm\/PostgreSQL\S+/g) ?? [];
}

/** Registers a test for a system that begins with PostgreSQL's `initdb`. */
export function describeInterruptedInitdb(entry: CatalogueEntry): Promise<void> {
  return describeInstalled(entry, `the initdb of ${entry.name}`, () => {
    test("leaves nothing in /dev/shm or in the temporary folder after Ctrl-C", async () => {
      const TMPDIR = useOwnRegistry();
      const started = startMinos(["run", "--system", entry.name, "--nemesis", "none"], { cwd: temporaryFolder() });
      const run = await runDirectoryOf(started);
      const findMapped = () => {
        const files = sharedMemoryOf(run);
        return files.length > 0 && files;
      };
      const mapped = await until("initdb has shared memory", findMapped, { withinMs: 120_000, everyMs: 20 });
      // The nodes have a /dev/shm of their own, which vanishes with them, however they end.
      expect(mapped.filter(existsSync)).toEqual([]);

      started.child.kill("SIGINT");
      await started.ended;

      expect(mapped.filter(existsSync)).toEqual([]);
      expect(namesIn(TMPDIR).filter((file) => !file.startsWith("minos-"))).toEqual([]);
    });
  });
}
