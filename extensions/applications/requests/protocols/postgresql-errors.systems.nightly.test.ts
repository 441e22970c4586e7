// Each scene runs twice against a real PostgreSQL: with a real cause of the error, and through a relay. The driver must see the same.
import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { Client, type DatabaseError, type QueryConfig } from "pg";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { installedReleases } from "../../../../system/common/releases.js";
import { entryNamed } from "../../../../system/source.js";
import { describeInstalled } from "../../../../system/testing/installed.js";
import { startServer } from "../testing/real-server.js";
import { host, refusingRelay, type Failing } from "../testing/refusing-relay.js";

const entry = await entryNamed("postgresql");
let server: Awaited<ReturnType<typeof startServer>>;

async function open(port = server.port): Promise<Client> {
  const client = new Client({ host, port, user: "minos", database: "postgres" }).on("error", () => undefined);
  await client.connect();
  return client;
}

async function openForTest(port?: number): Promise<Client> {
  const client = await open(port);
  onTestFinished(() => void client.end());
  return client;
}

/** A rival has locked the job 2, and waits for a lock that the client holds. */
const realDeadlock = async (client: Client): Promise<Failing> => {
  await client.query("SELECT pg_advisory_lock(1); SET deadlock_timeout = '10ms'");
  return async (act) => {
    const admin = await openForTest();
    const rival = await openForTest();
    await rival.query("SET deadlock_timeout = '1h'; BEGIN; SELECT FROM jobs WHERE id = 2 FOR UPDATE");
    rival.query("SELECT pg_advisory_lock(1)").catch(() => undefined);
    await vi.waitUntil(
      async () => (await admin.query("SELECT FROM pg_locks WHERE NOT granted")).rowCount === 1,
      20_000,
    );

    const result = await act();
    await admin.query("SELECT pg_terminate_backend(pid, 20000) FROM pg_locks WHERE NOT granted");
    return result;
  };
};

const realReadOnly =
  async (client: Client): Promise<Failing> =>
  async (act) => {
    await client.query("SET default_transaction_read_only = on; SET transaction_read_only = on");
    const result = await act();
    // In an aborted transaction, the rollback undoes the setting.
    await client.query("RESET default_transaction_read_only").catch(() => undefined);
    return result;
  };

type Step = string | QueryConfig;
/** The steps before the error, the step that fails, and those after it. */
type Scene = readonly [readonly Step[], Step, readonly Step[]];

/** Returns all that the driver says about each step. */
async function play([before, failed, after]: Scene, port: number, causeOf: (client: Client) => Promise<Failing>) {
  const client = await open(port);
  await client.query(`DROP TABLE IF EXISTS notes, jobs;
    CREATE TABLE jobs AS SELECT generate_series(1, 2) AS id, 0 AS tries; ALTER TABLE jobs ADD PRIMARY KEY (id);
    CREATE TABLE notes (job int REFERENCES jobs DEFERRABLE INITIALLY DEFERRED);
    CREATE OR REPLACE FUNCTION take_job() RETURNS int LANGUAGE sql AS 'UPDATE jobs SET tries = 9 WHERE id = 2 RETURNING id'`);
  const failing = await causeOf(client);

  const seen: unknown[] = [];
  const run = async (step: Step): Promise<void> => {
    const outcome = await client.query(step).then(
      ({ command, rows }) => ({ command, rows }),
      ({ severity, code, message, hint, routine }: DatabaseError) => ({ severity, code, message, hint, routine }),
    );
    seen.push(outcome);
  };
  for (const step of before) await run(step);
  await failing(() => run(failed));
  for (const step of [...after, "SELECT *, (SELECT count(*) FROM notes) FROM jobs ORDER BY id"]) await run(step);

  await client.end();
  return seen;
}

const first = "UPDATE jobs SET tries = 1 WHERE id = 1";
const write = "UPDATE jobs SET tries = tries + 1 WHERE id = 2";
const named = { name: "retry", text: "UPDATE jobs SET tries = tries + 1 WHERE id = $1 RETURNING tries", values: [2] };
const note = "INSERT INTO notes VALUES (2)";

const scenesOfBoth: Readonly<Record<string, Scene>> = {
  "a simple query": [[], write, [write]],
  "a named statement at its first use": [[], named, [named]],
  "a transaction that goes on": [["BEGIN"], named, [named, "SELECT 1", "COMMIT"]],
  "a whole transaction in one query": [[], `BEGIN; SELECT ';'; ${write}; COMMIT`, ["SELECT 1", "ROLLBACK"]],
  "a locking read": [["BEGIN"], "SELECT * FROM jobs WHERE id = 2 FOR UPDATE", ["COMMIT"]],
  "a write in a WITH": [[], `WITH done AS (${write} RETURNING id) SELECT * FROM done`, []],
};
const scenesOfDeadlock: Readonly<Record<string, Scene>> = {
  "a later write": [["BEGIN", first], write, ["COMMIT"]],
  "a savepoint": [["BEGIN", first, "SAVEPOINT tried"], named, ["ROLLBACK TO tried", "COMMIT"]],
  "a function": [[], "SELECT * FROM take_job()", []],
  "a COMMIT": [["BEGIN", first, note], "COMMIT", ["SAVEPOINT outside"]],
  "a prepared COMMIT": [
    ["BEGIN", note],
    { name: "end", text: "COMMIT" },
    ["BEGIN", first, { name: "end", text: "COMMIT" }],
  ],
};

await describeInstalled(entry, "an error of PostgreSQL", () => {
  beforeAll(async () => {
    const [release] = await installedReleases(entry);
    const bin = dirname(realpathSync(release?.path ?? ""));
    server = await startServer(
      (port) => [join(bin, "postgres"), "-D", "data", "-p", `${port}`, "-h", host, "-k", "", "-F"],
      [join(bin, "initdb"), "data", "--username=minos", "--auth=trust", "--no-sync", "--locale=C"],
    );
    await vi.waitFor(async () => (await open()).end(), 60_000);
  }, 120_000);
  afterAll(() => server.stop());

  test.for([
    ...Object.entries({ ...scenesOfBoth, ...scenesOfDeadlock }).map(([name, scene]) => ({
      error: "deadlock" as const,
      name,
      scene,
    })),
    ...Object.entries(scenesOfBoth).map(([name, scene]) => ({ error: "read-only" as const, name, scene })),
  ])("$error in $name is like the real one", async ({ error, scene }) => {
    const real = await play(scene, server.port, error === "deadlock" ? realDeadlock : realReadOnly);
    const relay = await refusingRelay(server.port, error);

    expect(await play(scene, relay.port, async () => relay.failing)).toEqual(real);
    expect(relay.refusedKinds()).toHaveLength(1);
  });

  test.for<[string, "deadlock" | "read-only", Scene]>([
    ["a read", "deadlock", [[], "SELECT now(), pg_backend_pid(), * FROM jobs", []]],
    ["the COMMIT of a read", "deadlock", [["BEGIN", "SELECT 1"], "COMMIT", []]],
    ["the COMMIT of an aborted transaction", "deadlock", [["BEGIN", first, "SELECT 1 / 0"], "COMMIT", []]],
    ["a transaction that has written", "read-only", [["BEGIN", first], write, ["COMMIT"]]],
  ])("%s gets no %s", async ([, error, scene]) => {
    const relay = await refusingRelay(server.port, error);

    await play(scene, relay.port, async () => relay.failing);

    expect(relay.refusedKinds()).toEqual([]);
  });
});
