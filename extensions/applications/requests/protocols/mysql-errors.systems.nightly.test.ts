// Each scene runs twice against a real MariaDB: with a real cause of the error, and through a relay. The driver must see the same.
import { createConnection, type Connection, type SqlError } from "mariadb";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { installedReleases } from "../../../../system/common/releases.js";
import { entryNamed } from "../../../../system/source.js";
import { describeInstalled } from "../../../../system/testing/installed.js";
import { startServer } from "../testing/real-server.js";
import { host, refusingRelay, type Failing } from "../testing/refusing-relay.js";

const entry = await entryNamed("galera");
let server: Awaited<ReturnType<typeof startServer>>;
let admin: Connection;

/** A rival that has changed more rows holds the job 2, and waits for the job 1. */
const realDeadlock: Failing = async (act) => {
  await admin.query("BEGIN; UPDATE jobs SET tries = 5 WHERE id > 1");
  const waiting = admin.query("UPDATE jobs SET tries = 5 WHERE id = 1; ROLLBACK");

  const watcher = await createConnection({ host, port: server.port, user: "root" });
  const waits = "SHOW STATUS WHERE variable_name = 'Innodb_row_lock_current_waits' AND value = 1";
  await vi.waitUntil(async () => (await watcher.query<unknown[]>(waits)).length > 0, 20_000);
  await watcher.end();
  return act().finally(() => waiting);
};

const realReadOnly: Failing = async (act) => {
  await admin.query("SET GLOBAL read_only = ON");
  return act().finally(() => admin.query("SET GLOBAL read_only = OFF"));
};

type Step = string | { readonly prepared: string };
/** The steps before the error, those that are sent at once while it lasts, and those after it. */
type Scene = readonly [readonly Step[], readonly Step[], readonly Step[]];

/** Returns all that the driver says about each step. */
async function play([before, during, after]: Scene, port: number, failing: Failing) {
  await admin.query("CREATE OR REPLACE TABLE jobs (id int PRIMARY KEY) SELECT seq AS id, 0 AS tries FROM seq_1_to_20");
  const client = await createConnection({ host, port, user: "shop", database: "shop", pipelining: true });

  const run = (step: Step): Promise<unknown> =>
    (typeof step === "string" ? client.query(step) : client.execute(step.prepared, [2])).catch(
      ({ errno, sqlState, sqlMessage, fatal }: SqlError) => ({ errno, sqlState, sqlMessage, fatal }),
    );
  const seen: unknown[] = [];
  for (const step of before) seen.push(await run(step));
  seen.push(await failing(() => Promise.all(during.map(run))));
  for (const step of ["SELECT @@in_transaction", ...after, "COMMIT", "SELECT * FROM jobs WHERE id < 3"])
    seen.push(await run(step));

  await client.end();
  return seen;
}

const begun = ["BEGIN", "UPDATE jobs SET tries = 1 WHERE id = 1"];
const write = "UPDATE jobs SET tries = tries + 1 WHERE id = 2";
const prepared = { prepared: "UPDATE jobs SET tries = tries + 1 WHERE id = ?" };

await describeInstalled(entry, "an error of MariaDB", () => {
  beforeAll(async () => {
    const [release] = await installedReleases(entry);
    server = await startServer(
      (port) => [
        "sh",
        "-c",
        `exec "$0" --no-defaults --datadir="$PWD/data" --socket=socket --bind-address=${host} --port=${port}`,
        release?.path ?? "",
      ],
      [
        "mariadb-install-db",
        "--no-defaults",
        "--datadir=./data",
        "--auth-root-authentication-method=normal",
        "--skip-test-db",
      ],
    );
    admin = await vi.waitFor(
      () => createConnection({ host, port: server.port, user: "root", multipleStatements: true }),
      60_000,
    );
    await admin.query("CREATE DATABASE shop; USE shop; CREATE USER shop; GRANT ALL ON shop.* TO shop");
  }, 180_000);
  afterAll(async () => {
    await admin.end();
    await server.stop();
  });

  test.for<["deadlock" | "read-only", string, Scene]>([
    ["deadlock", "a transaction", [begun, [write], [write]]],
    ["deadlock", "a prepared statement", [begun, [prepared], [prepared]]],
    ["deadlock", "a locking read", [begun, [{ prepared: "SELECT * FROM jobs WHERE id = ? FOR UPDATE" }], []]],
    ["deadlock", "a pipeline", [begun, ["SELECT 1", write, "SELECT tries FROM jobs WHERE id = 1"], []]],
    [
      "deadlock",
      "a session without autocommit",
      [["SET autocommit = 0", ...begun.slice(1)], [write], [write, "ROLLBACK"]],
    ],
    ["read-only", "a transaction", [begun, [write], [write]]],
    ["read-only", "a prepared statement", [[], [prepared], [prepared]]],
    ["read-only", "a pipeline", [[], ["SELECT 1", write, "SELECT 2"], []]],
  ])("%s in %s is like the real one", async ([error, , scene]) => {
    const real = await play(scene, server.port, error === "deadlock" ? realDeadlock : realReadOnly);
    const relay = await refusingRelay(server.port, error);

    expect(await play(scene, relay.port, relay.failing)).toEqual(real);
    expect(relay.refusedKinds()).toHaveLength(1);
  });
});
