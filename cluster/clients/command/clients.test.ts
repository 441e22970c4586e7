import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { describe, expect, test, vi } from "vitest";
import { nodeName, SystemFailed, type Client } from "../../index.js";
import { brokenContractIn, noProcess, type JsonValue } from "../../../history/index.js";
import { isNightly } from "../../../test/testing/cases.js";
import { eventually, inVirtualTime } from "../../../test/testing/clock.js";
import { clientsOf, perform, type Script, type Scripted } from "./testing/scripted.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");
const never = new AbortController().signal;
const withKey = (processes: readonly Scripted[], key: string) =>
  processes.filter(({ seen }) => seen.some((request) => request["key"] === key));

/** `script` gets only the operations of the test. */
async function serving(script: Script, ...more: [Parameters<typeof clientsOf>[1]?, string?, boolean?]) {
  const isOperation = (line: string): boolean => !/"open"|unwritten/.test(line);
  const made = clientsOf(
    (request, at) => (isOperation(JSON.stringify(request)) ? script(request, at) : undefined),
    ...more,
  );
  await made.setUp();
  return { ...made, client: await made.clients.connect(n1) };
}

describe("a session", () => {
  /** Performs a put, and returns its answer and the object that stood for its connection. */
  async function put(client: Client, input: JsonValue, sessionToken?: JsonValue) {
    let connection: object | undefined;
    const called = (named?: object): void => {
      connection = named;
    };
    const invocation = { function: "put", key: "k1", input, timeoutMs: 1_000, sessionToken };
    const answer = await inVirtualTime(client.invoke(invocation, { called, returned: () => undefined }));
    return { ...answer, connection };
  }

  test("gets the token of an answer, and only a session with a token sends one", async () => {
    const { client, processes } = await serving(() => ({ ok: null, session_token: { log: 7 } }));

    const { sessionToken } = await put(client, 1);
    await put(client, 2, sessionToken);

    const [first, second] = withKey(processes, "k1")[0]?.seen.slice(-2) ?? [];
    expect(first).not.toHaveProperty("session_token");
    expect(second).toMatchObject({ input: 2, session_token: { log: 7 } });
  });

  test("keeps its connection only while the same process succeeds", async () => {
    const { client, processes } = await serving(({ input }) => (input === "refused" ? { fail: "no" } : undefined));

    const first = await put(client, 1);
    const refused = await put(client, "refused");
    const afterError = await put(client, 2);
    withKey(processes, "k1")[0]?.exit(1);
    await inVirtualTime(new Promise((resolve) => setTimeout(resolve, 500)));
    const afterExit = await put(client, 3);

    expect(refused.connection).toBe(first.connection);
    expect(afterError.connection).not.toBe(first.connection);
    expect(afterExit.outcome).toBe("ok");
    expect(afterExit.connection).not.toBe(afterError.connection);
  });
});

describe("an operation", () => {
  test.each<[string, JsonValue, object, string, readonly string[]]>([
    ["get", null, { ok: 7 }, "ok", ["called", "returned"]],
    ["put", 7, { fail: "no" }, "fail", ["called", "returned"]],
    ["put", 7, { info: "lost" }, "info", ["called"]],
    ["put", 7, { unknown: "the former spelling of info" }, "info", ["called"]],
    ["get", null, { info: "lost" }, "fail", ["called"]],
    ["dequeue", null, { info: "lost" }, "info", ["called"]],
    ["transaction", [["r", "k1", null]], { info: "lost" }, "fail", ["called"]],
    ["transaction", [["w", "k1", 1]], { info: "lost" }, "info", ["called"]],
  ])("%s %j with the answer %j is %s", async (name, input, answer, outcome, stamps) => {
    const { client, events } = await serving(() => answer);
    expect(await perform(client, name, input)).toMatchObject({ outcome, stamps });
    expect(events).toEqual([]);
  });

  test.each<[string, JsonValue, object | string, string]>([
    ["get", null, "debug \u001B[2J", "`debug \\u001b[2J`, which is not JSON; expected a line such as {"],
    ["get", null, "[1]", "which is not a JSON object"],
    [
      "put",
      1,
      { id: 99, fail: "no" },
      'but the request was `{"id":3,"f":"put","key":"k1","input":1}`; expected "id":3',
    ],
    ["put", 1, {}, "exactly one of"],
    ["put", 1, { ok: null, fail: "" }, "exactly one of"],
    ["put", 1, { fail: false }, "takes the reason as a string"],
    ["put", 1, { ok: true }, 'put answers "ok":null'],
    ["cas", { expected: 1, new: 2 }, { ok: true }, 'cas answers "ok":{"status"'],
    ["transaction", [["r", "k1", null]], { ok: [3] }, 'no answer to the step ["r","k1",null]'],
    ["transaction", [["r", "k1", null]], { ok: null }, "answers its 1 step,"],
  ])("%s %j with the answer %j is indeterminate, and ends the run", async (name, input, answer, message) => {
    const { client, events } = await serving(() => answer);
    const { outcome, error } = await perform(client, name, input);
    expect([outcome, brokenContractIn(error ?? "")]).toEqual(["info", "answered"]);
    expect(error).toContain(message);
    expect(events).toEqual([{ type: "error", detail: error, endsRun: true, cause: "client" }]);
  });

  test.each<[JsonValue, JsonValue, string]>([
    [7, "7", "info"],
    ["7", 7, "info"],
    ["A", '"A"', "info"],
    ["A", "b'A'", "info"],
    [7, 8, "ok"],
    [7, "of another key", "ok"],
  ])("that reads %j back as %j is %s", async (written, read, outcome) => {
    const { client } = await serving(({ f }) => (f === "get" ? { ok: read } : undefined));
    await perform(client, "put", "of another key", "k2");
    await perform(client, "put", written);
    expect((await perform(client, "get")).outcome).toBe(outcome);
  });

  test.each([
    [null, { status: "mismatch" }],
    [3, { status: "mismatch", observed: 3 }],
  ])("whose cas has observed %j gives %j", async (observed, output) => {
    const { client } = await serving(() => ({ ok: { status: "mismatch", observed } }));
    expect((await perform(client, "cas", { expected: 1, new: 2 })).output).toEqual(output);
  });

  if (isNightly)
    test("with a line that never ends is indeterminate", async () => {
      const { client } = await serving((_, process) => (process.print("x".repeat(2 ** 24 + 1)), null));
      expect((await perform(client, "get")).error).toMatch(
        /^the client answered `x{120}…`, which goes on for over 16 MiB/,
      );
    });

  test("that is answered twice ends the run", async () => {
    const { client, events } = await serving(({ id }) => `{"id":${id},"fail":"no"}\n{"id":${id},"ok":null}`);
    await perform(client, "put", 1);
    expect(events).toMatchObject([{ detail: expect.stringContaining("no request was open"), endsRun: true }]);
  });

  test("whose process exits is indeterminate, shows its last log lines, and the next one gets a new process", async () => {
    const { client, events, directory } = await serving(({ key }, process) =>
      key === "k1" ? (process.exit(1, "Traceback\nKeyError: 'x'\n"), null) : undefined,
    );
    const { outcome, error } = await perform(client, "get");
    expect(outcome).toBe("info");
    expect(error).toMatch(/^the client exited \(code 1\) without an answer to .*"get".*`Traceback \| KeyError: 'x'`$/);
    expect(events).toEqual([{ type: "error", detail: expect.stringContaining(error ?? "") }]);
    expect(readFileSync(join(directory, "client/log.txt"), "utf8")).toContain("] KeyError: 'x'\n");
    expect((await perform(client, "get", null, "k2")).outcome).toBe("ok");
  });

  test("fails without a call while no process opens", async () => {
    let isDown = false;
    const { clients, setUp, processes } = clientsOf(({ f }) => (isDown && f === "open" ? { info: "down" } : undefined));
    await setUp();
    isDown = true;
    await perform(await clients.connect(n1), "put", 1, "first");
    const reply = await perform(await clients.connect(n1), "put", 1);
    expect(reply).toMatchObject({ outcome: "fail", error: "open: down", stamps: [] });
    expect(withKey(processes, "k1")).toEqual([]);
  });

  test("has the prefix on each key, and the history has none", async () => {
    const { client, processes } = await serving(
      ({ f, input }) => (f === "transaction" ? { ok: input } : undefined),
      {},
      "p-",
    );
    const steps = [["append", "k1", 3]];
    expect((await perform(client, "transaction", steps, null)).output).toEqual(steps);
    await perform(client, "put", 1);
    const sent = JSON.stringify(processes.flatMap(({ seen }) => seen));
    expect(new Set(sent.match(/[\w-]*(?:k1|unwritten)/g))).toEqual(new Set(["p-k1", "p-unwritten"]));
  });
});

describe("a process", () => {
  test("gets no request while an answer is pending, and its late answer goes to no other operation", async () => {
    const { clients, client, processes, events } = await serving(({ key }) =>
      key === "slow" ? null : { ok: "fresh" },
    );
    const error = "timed out: no answer within 1.2 s";
    expect(await perform(client, "get", null, "slow")).toMatchObject({ outcome: "info", error, stamps: ["called"] });
    expect((await perform(client, "get", null, "next")).output).toBe("fresh");
    const [slow] = withKey(processes, "slow");
    expect(withKey(processes, "next")).not.toContain(slow);
    slow?.print(`{"id":${slow.seen.length},"ok":"late"}\n`);
    await inVirtualTime(Promise.resolve());
    expect((await perform(await clients.connect(n1), "get", null, "again")).output).toBe("fresh");
    expect(withKey(processes, "again")).toEqual([slow]);
    // A library's own time-out may end after that of Minos.
    expect(events).toEqual([]);
  });

  test("that stays silent is killed, and a node that hangs gets only so many", async () => {
    const { client, processes, events } = await serving(() => null);
    const outcomes = [];
    for (let count = 0; count < 3; count++) outcomes.push((await perform(client, "put", 1)).outcome);
    expect(outcomes).toEqual(["info", "info", "fail"]);
    expect(withKey(processes, "k1").map(({ isAlive }) => isAlive)).toEqual([true, true]);
    vi.advanceTimersByTime(5_000);
    expect(withKey(processes, "k1").map(({ isAlive }) => isAlive)).toEqual([false, false]);
    const message = /no answer to `.*"put".*` within 6.2 s; expected a line such as .* the timeout_ms of open/;
    expect(events).toEqual([{ type: "output", line: expect.stringMatching(message) }]);
  });

  test.each([
    [0, 0],
    [2_000, 1],
  ])("that is overdue by %d ms at the end of the run gets %d sentences", async (overdueMs, sentences) => {
    const { client, clients, events } = await serving(() => null);
    await perform(client, "put", 1);
    vi.advanceTimersByTime(overdueMs);
    await inVirtualTime(clients.close());
    expect(events).toHaveLength(sentences);
  });

  test("that opens while the system is down gives other operations the system's error", async () => {
    let answer: object | null | undefined;
    const { clients, setUp } = clientsOf(({ f }) => (f === "open" ? answer : undefined));
    await setUp();
    const put = async () => (await perform(await clients.connect(n1), "put", 1)).error;
    answer = { info: "down" };
    await put();
    await put();
    answer = null;
    vi.advanceTimersByTime(1_000);
    const leases = await Promise.all(Array.from({ length: availableParallelism() + 2 }, () => clients.connect(n1)));
    const request = { function: "put", key: "k1", input: 1, timeoutMs: 1_000 };
    const hooks = { called: () => undefined, returned: () => undefined };
    const answers = await inVirtualTime(Promise.all(leases.map((client) => client.invoke(request, hooks))));
    expect(answers.at(-1)?.error).toBe("open: down");
  });

  test("starts during the load only beside as many others as there are processors", async () => {
    let isLoading = false;
    const { clients, setUp, processes } = clientsOf(() => (isLoading ? null : undefined));
    await setUp();
    isLoading = true;
    const max = Math.max(2, availableParallelism());
    const leases = await Promise.all(Array.from({ length: max + 5 }, () => clients.connect(n1)));
    const put = { function: "put", key: "k1", input: 1, timeoutMs: 1_000 };
    const hooks = { called: () => undefined, returned: () => undefined };
    const answers = await inVirtualTime(Promise.all(leases.map((client) => client.invoke(put, hooks))));
    expect(processes.filter(({ seen }) => seen.at(-1)?.f === "open")).toHaveLength(max);
    expect(answers.at(-1)).toMatchObject({ outcome: "fail", error: expect.stringMatching(/are starting/) });
  });

  test("serves one client after another, also after info and while clients roam", async () => {
    const { clients, processes } = await serving(() => ({ info: "lost" }));
    for (const node of [n1, n2, n1, n2, n1]) {
      const client = await clients.connect(node);
      await perform(client, "put", node, node);
      client.close();
    }
    expect(processes).toHaveLength(3);
    for (const node of [n1, n2]) expect(withKey(processes, node).map(({ seen }) => seen[0]?.["node"])).toEqual([node]);
  });

  test("that only fails for five seconds is replaced", async () => {
    const { client, processes } = await serving(() => ({ fail: "the connection is closed" }));
    for (const waitMs of [4_000, 1_000, 0, 0]) {
      await perform(client, "put", 1);
      vi.advanceTimersByTime(waitMs);
    }
    expect(withKey(processes, "k1").map(({ isAlive }) => isAlive)).toEqual([false, true]);
  });

  test("of a follower stays while only the leader serves", async () => {
    const script: Script = ({ key }) => (key === "k1" ? { fail: "not the leader" } : undefined);
    const { clients, client, processes } = await serving(script, {}, undefined, true);
    const ofLeader = await clients.connect(n2);
    for (let round = 0; round < 4; round += 1) {
      await perform(client, "put", 1);
      await perform(ofLeader, "put", 1, "k2");
      vi.advanceTimersByTime(4_000);
    }
    expect(withKey(processes, "k1").map(({ isAlive }) => isAlive)).toEqual([true]);
  });

  test("dies with a client that is closed during an operation, which is indeterminate", async () => {
    const { client, processes } = await serving(() => (client.close(), null));
    expect((await perform(client, "put", 1)).outcome).toBe("info");
    await eventually(() => withKey(processes, "k1")[0]?.isAlive === false);
  });

  test("is killed at the end if it ignores the end of its input", async () => {
    const { clients, processes } = await serving(() => undefined);
    for (const process of processes) process.atEnd = () => undefined;
    await inVirtualTime(clients.close());
    expect(processes.map(({ isAlive }) => isAlive)).toEqual([false, false, false]);
  });
});

describe("the set-up", () => {
  test.each([false, true])(
    "tells each process its node, the addresses and the time-out; routes: %s",
    async (routes) => {
      const { processes } = await serving(() => undefined, { routes });
      const known = {
        id: 1,
        f: "open",
        nodes: { n1: "10.0.0.1", n2: "10.0.0.2" },
        ports: { n2: 80 },
        timeout_ms: 1000,
      };
      const opens = [n1, n2].map((node) => ({ ...known, node: routes ? null : node }));
      expect(processes.flatMap(({ seen }) => seen.slice(0, 1))).toEqual(opens);
    },
  );

  test("repeats open, setup and a read until each succeeds, also after an exit", async () => {
    const failures: Record<string, number> = { open: 3, setup: 2, get: 2 };
    const succeeded: string[] = [];
    const { setUp, events } = clientsOf(
      ({ f }, process) => {
        const left = (failures[f] ?? 0) - 1;
        failures[f] = left;
        if (left < 0) return void succeeded.push(f);
        return left === 0 ? (process.exit(1), null) : { info: "not yet" };
      },
      { hasSetUp: true },
    );
    await setUp();
    expect(succeeded.filter((name) => name !== "open")).toEqual(["setup", "get", "get"]);
    expect(events).toEqual([]);
  });

  test("fails after the boot time with the client's last error, which it shows early", async () => {
    const { setUp, events } = clientsOf(({ f }) => (f === "open" ? { info: "no such host" } : undefined));
    await expect(setUp()).rejects.toThrow(
      "the system did not serve the client within 60 s: n1, n2: open: no such host",
    );
    expect(events).toEqual([{ type: "output", line: "the system does not serve yet: n1, n2: open: no such host" }]);
  });

  test.each<[string, JsonValue, string]>([
    ["get", "", 'no client wrote the key "unwritten", so its read gives null'],
    ["transaction", [["r", "unwritten", 0]], 'no client wrote the key "unwritten", so its read gives null'],
    ["open", { functions: ["get", "put", "cas"] }, 'Give it as the answer to {"id":1,"f":"describe"}'],
    ["open", { routes: true }, 'Give it as the answer to {"id":1,"f":"describe"}'],
  ])("fails at once if %s answers %j", async (name, ok, message) => {
    const { setUp } = clientsOf(({ f }) => (f === name ? { ok } : undefined), { functions: [name, "put"] });
    const beganMs = performance.now();
    const error: unknown = await setUp().catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(SystemFailed);
    expect(String(error)).toContain(message);
    expect(performance.now() - beganMs).toBeLessThan(5_000);
  });
});

describe("a status", () => {
  const statusWith = (leader: JsonValue) => {
    const made = clientsOf(({ f }) => (f === "status" ? { ok: { leader } } : undefined), {
      hasStatus: true,
      routes: true,
    });
    return { ...made, asked: inVirtualTime(Promise.resolve(made.clients.status?.(n1, never))) };
  };

  test.each([
    ["n2", "n2"],
    ["10.0.0.2:8300", "n2"],
    ["http://n1:2380/", "n1"],
    ["", null],
    [null, null],
  ])("with the leader %j names %s, and comes from a process of its node", async (told, leader) => {
    const { asked, processes } = statusWith(told);
    expect(await asked).toEqual({ node: n1, ready: true, groups: [{ group: 0, members: [n1, n2], leader }] });
    expect(processes[0]?.seen).toMatchObject([{ f: "open", node: n1 }, { f: "status" }]);
  });

  test("with a leader that is no node tells the user", async () => {
    const { asked, events } = statusWith("db7");
    await expect(asked).rejects.toThrow('the leader "db7", which is none of n1 (10.0.0.1), n2 (10.0.0.2)');
    expect(events).toMatchObject([{ type: "output" }]);
  });
});

describe("a digest", () => {
  const answering = (answer: object) =>
    clientsOf(({ f }) => (f === "digest" ? answer : undefined), { hasDigest: true, routes: true });

  test("comes from a process of its node, also if the client routes", async () => {
    const { clients, processes } = answering({ ok: { data: { k1: 7 } } });
    expect(await inVirtualTime(clients.digest(n2))).toEqual({ data: { k1: 7 } });
    expect(processes[0]?.seen).toMatchObject([{ f: "open", node: n2 }, { f: "digest" }]);
  });

  test("that fails rejects with the client's reason", async () => {
    const asked = answering({ info: "timeout" }).clients.digest(n1);
    await expect(inVirtualTime(asked)).rejects.toThrow("timeout");
  });

  test("is not asked of a client that does not list it", async () => {
    expect(await clientsOf(() => undefined).clients.digest(n1)).toBeUndefined();
  });
});

test("an operation whose time has run out while Minos stood still is not sent, and so has failed for certain", async () => {
  const { client, processes } = await serving(() => undefined);
  const hooks = { called: () => undefined, returned: () => undefined };

  const answer = client.invoke({ function: "put", key: "late", input: 1, timeoutMs: 1_000 }, hooks);
  vi.advanceTimersByTime(2_000);

  expect(await inVirtualTime(answer)).toMatchObject({ outcome: "fail", error: expect.stringMatching(noProcess) });
  expect(withKey(processes, "late")).toEqual([]);
});
