// Each scene runs twice against a real Redis: with a real cause of the error, and through a relay. The bytes must be the same.
import { createHash } from "node:crypto";
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { installedReleases } from "../../../../system/common/releases.js";
import { entryNamed } from "../../../../system/source.js";
import { describeInstalled } from "../../../../system/testing/installed.js";
import { startServer } from "../testing/real-server.js";
import { resp } from "../testing/recording-trace.js";
import { host, refusingRelay, type Failing } from "../testing/refusing-relay.js";
import { RedisRefusals } from "./redis-errors.js";
import { ValueReader } from "./resp.js";

const entry = await entryNamed("redis");
let server: Awaited<ReturnType<typeof startServer>>;
let admin: Redis;

const realCauses = {
  async "out-of-memory"(act) {
    await admin.config("SET", "maxmemory", 1);
    return act().finally(() => admin.config("SET", "maxmemory", 0));
  },
  async "read-only"(act) {
    await using silentPrimary = createServer((socket) => socket.destroy());
    await once(silentPrimary.listen(0, host), "listening");
    await admin.replicaof(host, (silentPrimary.address() as AddressInfo).port);
    return await act().finally(() => admin.replicaof("NO", "ONE"));
  },
} satisfies Record<string, Failing>;
type RedisError = keyof typeof realCauses;

type Pipeline = readonly (string | readonly string[])[];
/** The commands before the error, while it lasts, and after it. */
type Scene = readonly [Pipeline, Pipeline, Pipeline];

async function play([before, during, after]: Scene, version: string, port: number, failing: Failing) {
  await admin.multi().flushall().script("FLUSH").exec();
  const socket = connect(port, host);
  const reader = new ValueReader();
  let unread = Buffer.alloc(0);
  const replies: string[] = [];
  socket.on("data", (bytes: Buffer) => {
    unread = Buffer.concat([unread, bytes]);
    for (let value = reader.read(unread); value !== null; value = reader.read(unread)) {
      replies.push(unread.toString("latin1", 0, value.end));
      unread = unread.subarray(value.end);
    }
  });

  async function send(pipeline: Pipeline): Promise<void> {
    const count = replies.length + pipeline.length;
    socket.write(
      pipeline.map((command) => resp(...(typeof command === "string" ? command.split(" ") : command))).join(""),
    );
    await vi.waitUntil(() => replies.length >= count, { timeout: 20_000, interval: 5 });
  }
  await send([`HELLO ${version}`, ...before]);
  await failing(() => send(during));
  await send([...after, "LRANGE jobs 0 -1", "GET mark"]);

  socket.destroy();
  return replies.slice(1);
}

const script = "if ARGV[1] == 'idle' then return {1, 2} end\nreturn redis.call('RPUSH', KEYS[1], 'a')";
const hash = createHash("sha1").update(script).digest("hex");
const evaluate = (argument: string) => ["EVAL", script, "1", "jobs", argument];

const scenesOfBoth: Readonly<Record<string, Scene>> = {
  "a pipeline": [["SET mark 1"], ["GET mark", "RPUSH jobs a", "GET mark", "SET mark 2", "DEL mark", "PING"], []],
  "a transaction": [[], ["MULTI", "RPUSH jobs a", "SET mark 1", "EXEC", "PING"], ["RPUSH jobs b"]],
  "a transaction that is already queued": [["MULTI", "RPUSH jobs a"], ["EXEC"], ["RPUSH jobs b"]],
};
const scenesOfReadOnly: Readonly<Record<string, Scene>> = {
  // With OOM, the servers differ in whether they queue the read.
  "a transaction with a read": [["WATCH mark"], ["MULTI", "GET mark", "RPUSH jobs a", "DEL mark", "EXEC"], ["EXEC"]],
  "a script that is then known by its hash": [[], [evaluate("work")], [`EVALSHA ${hash} 1 jobs work`]],
  "a script that writes nothing, or is unknown": [[], [`EVALSHA ${hash} 1 jobs work`, evaluate("idle")], []],
  "a script that declares its writes": [[], [["EVAL", `#!lua\n${script}`, "1", "jobs", "work"]], []],
};

await describeInstalled(entry, "an error of Redis", () => {
  beforeAll(async () => {
    const [release] = await installedReleases(entry);
    server = await startServer((port) => [release?.path ?? "", "--port", `${port}`, "--bind", host, "--save", ""]);
    admin = new Redis({ host, port: server.port, maxRetriesPerRequest: null }).on("error", () => undefined);
    await admin.ping();
  }, 60_000);
  afterAll(async () => {
    admin.disconnect();
    await server.stop();
  });

  const cases = (error: RedisError, scenes: Readonly<Record<string, Scene>>) =>
    Object.entries(scenes).flatMap(([name, scene]) => ["2", "3"].map((version) => ({ error, name, scene, version })));

  test.for([...cases("out-of-memory", scenesOfBoth), ...cases("read-only", { ...scenesOfBoth, ...scenesOfReadOnly })])(
    "$error in $name is like the real one in RESP $version",
    async ({ error, scene, version }) => {
      const real = await play(scene, version, server.port, realCauses[error]);
      const relay = await refusingRelay(server.port, error);

      expect(await play(scene, version, relay.port, relay.failing)).toEqual(real);
      expect(relay.refusedKinds().length > 0).toBe(real.some((reply) => /OOM|READONLY/.test(reply)));
    },
  );

  test("ioredis gets the errors of a transaction as from the real server", async () => {
    async function transact(port: number, failing: Failing) {
      const client = new Redis({ host, port });
      await client.flushall();
      const outcome = await failing(() =>
        client
          .multi()
          .rpush("jobs", "a")
          .exec()
          .catch((error: unknown) => error),
      );
      return [outcome, await client.llen("jobs").finally(() => client.disconnect())];
    }
    const relay = await refusingRelay(server.port, "out-of-memory");

    expect(await transact(relay.port, relay.failing)).toEqual(await transact(server.port, realCauses["out-of-memory"]));
    expect(relay.refusedKinds()).toHaveLength(1);
  });

  test("no command gets an error that its flags rule out", async () => {
    const commands = (await admin.call("COMMAND")) as readonly [string, number, readonly string[]][];
    const flagOf = { "out-of-memory": "denyoom", "read-only": "write" } as Record<string, string>;

    const wrong = commands.filter(
      ([name, , flags]) =>
        !/^(?:eval|fcall)/.test(name) &&
        new RedisRefusals().of(name.toUpperCase(), [], 1).some(({ error }) => !flags.includes(flagOf[error] ?? "")),
    );

    expect(wrong.map(([name]) => name)).toEqual([]);
  });
});
