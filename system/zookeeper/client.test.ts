import { expect, test } from "vitest";
import type { JsonValue } from "../../cluster/index.js";
import { zooKeeperClient } from "./client.js";
import type { ZooKeeperSettings } from "./index.js";
import type { Session, MultiStep, Znode } from "./session.js";

/** One znode behind a server that catches up only when it passes a write on. */
class LaggingServer implements Session {
  latest: Znode | null = null;
  #seen: Znode | null = null;
  /** The version of the znode that counts the deletes. */
  deletions = 0;
  /** Each runs just before one request that writes the key. */
  readonly interruptions: (() => void)[] = [];

  write(value: JsonValue): void {
    this.latest = {
      data: Buffer.from(JSON.stringify(value)),
      version: (this.latest?.version ?? -1) + 1,
      changedAt: 0n,
    };
  }

  #writeIf(isAllowed: () => boolean, data: Buffer): boolean {
    this.interruptions.shift()?.();
    if (!isAllowed()) return false;
    this.write(Number(data.toString()));
    return true;
  }

  async setData(path: string, data: Buffer, version?: number) {
    this.#seen = this.latest;
    const fits = () => this.latest !== null && (version === undefined || version === this.latest.version);
    return path === "/barrier" || this.#writeIf(fits, data);
  }

  create = async (_: string, data: Buffer) => this.#writeIf(() => this.latest === null, data);
  getData = async (path: string) =>
    path === "/deletions" ? { data: Buffer.alloc(0), version: this.deletions, changedAt: 0n } : this.#seen;

  /** Takes the two transactions of the client: a delete, and the write of a cas. */
  async multi([guard, change]: readonly MultiStep[]) {
    if (guard?.action === "check" && change?.action === "set")
      return this.#writeIf(
        () => guard.version === this.deletions && change.version === this.latest?.version,
        change.data,
      );

    if (this.latest === null) return false;
    this.delete();
    return true;
  }

  delete(): void {
    this.latest = null;
    this.deletions += 1;
  }

  createExpiring = async () => false;
  createSequential = async () => null;
  getChildren = async () => null;
  sync = async () => undefined;
  lastZxid = () => `zxid of ${this.#seen?.version}`;
  isOpen = () => true;
  close = () => undefined;
}

const invoke = (server: Session, name: string, input: JsonValue, reads: ZooKeeperSettings["reads"] = "plain") =>
  zooKeeperClient(async () => server, reads).invoke(
    { function: name, key: "key", input, timeoutMs: 60_000 },
    { called: () => undefined, returned: () => undefined },
  );

const loseConnection = (): never => {
  throw new Error("CONNECTION_LOSS");
};

test("a plain read shows what the server has, and a read after a write shows the latest value", async () => {
  const server = new LaggingServer();
  server.write(1);
  expect((await invoke(server, "get", null, "plain")).output).toBeNull();
  expect((await invoke(server, "get", null, "after-write")).output).toBe(1);
});

test("a client hands out its last zxid, and the next client shows that to its server", async () => {
  const server = new LaggingServer();
  server.write(1);
  const { sessionToken } = await invoke(server, "get", null, "after-write");

  const shown: unknown[] = [];
  const open = async (_: AbortSignal, lastZxid?: string) => {
    shown.push(lastZxid);
    return server;
  };
  await zooKeeperClient(open, "plain").invoke(
    { function: "get", key: "key", input: null, timeoutMs: 60_000, sessionToken },
    { called: () => undefined, returned: () => undefined },
  );

  expect(shown).toEqual(["zxid of 0"]);
});

test("a read fails with its sync", async () => {
  const server = Object.assign(new LaggingServer(), { sync: loseConnection });
  expect((await invoke(server, "get", null, "sync")).outcome).toBe("fail");
});

test.for(["plain", "sync"] as const)("with %s reads, a cas does not compare a stale value", async (reads) => {
  const server = new LaggingServer();
  server.write(1);
  expect((await invoke(server, "cas", { expected: 1, new: 2 }, reads)).output).toEqual({ status: "ok", observed: 1 });
});

test.for([
  { between: 1, status: "ok", left: "2" },
  { between: 3, status: "mismatch", left: "3" },
])(
  "a cas from 1 answers $status if another client writes $between after its read",
  async ({ between, status, left }) => {
    const server = new LaggingServer();
    server.write(1);
    server.interruptions.push(() => server.write(between));
    expect((await invoke(server, "cas", { expected: 1, new: 2 })).output).toEqual({ status, observed: between });
    expect(server.latest?.data.toString()).toBe(left);
  },
);

test("a cas that loses its connection fails before its write, and is unknown during it", async () => {
  const server = new LaggingServer();
  server.interruptions.push(loseConnection);
  expect((await invoke(server, "cas", { expected: null, new: 1 })).outcome).toBe("info");
  server.getData = loseConnection;
  expect((await invoke(server, "cas", { expected: null, new: 1 })).outcome).toBe("fail");
});

test("a put writes although another client creates the key first", async () => {
  const server = new LaggingServer();
  server.interruptions.push(
    () => undefined,
    () => server.write(1),
  );
  expect((await invoke(server, "put", 2)).outcome).toBe("ok");
  expect(server.latest).toMatchObject({ data: Buffer.from("2"), version: 1 });
});

test("a cas notices a value that was deleted and put again with the same version", async () => {
  const server = new LaggingServer();
  server.write(1);
  server.interruptions.push(() => {
    server.delete();
    server.write(3);
  });

  const { output } = await invoke(server, "cas", { expected: 1, new: 2 });

  expect(output).toEqual({ status: "mismatch", observed: 3 });
});

test("a delete succeeds whether or not the key has a value", async () => {
  const server = Object.assign(new LaggingServer(), { create: async () => false });
  server.write(1);

  expect((await invoke(server, "delete", null)).outcome).toBe("ok");
  expect((await invoke(server, "delete", null)).outcome).toBe("ok");
  expect(server.latest).toBeNull();
});
