// Shows that errors and invalid answers of `status()` are reported, and that it cannot hang.
import { describe, expect, test } from "vitest";
import { inVirtualTime } from "../../test/testing/clock.js";
import { askStatus, errorText, Readiness } from "./ask-status.js";
import { DescriptionError } from "../cluster.js";
import { withLimit } from "../../common/index.js";
import { nodeNames, type NodeName } from "../names.js";
import type { NodeStatus } from "../status.js";
import type { System } from "../system.js";

const nodes = nodeNames(3);
const [n1, n2] = nodes as [NodeName, NodeName];
const admin = { host: "127.0.0.1", port: 1 };
const good: NodeStatus = { node: n2, ready: true, groups: [{ group: 0, members: nodes, leader: n1 }] };

/** What becomes of an answer of `status()` for n2. */
const asked = (status: System["status"], signal = new AbortController().signal) =>
  askStatus({ system: { status }, node: n2, nodes, admin, signal }).then(
    (answer) => answer,
    (error: Error) => error.message,
  );
const returned = (answer: unknown) => asked(() => Promise.resolve(answer as NodeStatus));

describe("askStatus", () => {
  test("a status passes as it is", async () => {
    expect(await returned(good)).toBe(good);
    expect(await returned({ node: n2, ready: false, groups: [] })).toMatchObject({ ready: false });
  });

  test("what is thrown is quoted, with its cause", async () => {
    expect(await asked(() => Promise.reject(new Error("field start is missing")))).toBe(
      "status() threw `field start is missing`",
    );
    const fetched = new TypeError("fetch failed", { cause: new Error("connect ECONNREFUSED 127.0.0.1:4001") });
    expect(await asked(() => Promise.reject(fetched))).toBe(
      "status() threw `fetch failed: connect ECONNREFUSED 127.0.0.1:4001`",
    );
    expect(
      await asked(() => {
        throw new Error("at once");
      }),
    ).toBe("status() threw `at once`");
  });

  test.each([
    [undefined, "status() returned undefined in place of a status"],
    [{ ...good, node: "etcd-2" }, 'status() returned `node: "etcd-2"` when n2 was asked'],
    [{ node: n2, groups: [] }, "status() returned `ready: undefined`, which is neither true nor false"],
    [{ node: n2, ready: true }, "status() returned `groups: undefined`, which is not a list"],
    [
      { ...good, groups: [{ group: 0, members: ["a", "b"] }] },
      'status() returned `members: ["a","b"]`, which are not all nodes of this cluster (n1, n2, n3)',
    ],
    [
      { ...good, groups: [{ group: 0, members: nodes, leader: "" }] },
      'status() returned `leader: ""`, which is not a node of this cluster (n1, n2, n3)',
    ],
  ])("an invalid answer is refused: %j", async (answer, message) => {
    expect(await returned(answer)).toBe(message);
  });

  test("a description that ignores its signal does not block the caller", async () => {
    const never = () => new Promise<never>(() => undefined);
    expect(await inVirtualTime(withLimit(new AbortController().signal, 5, (signal) => asked(never, signal)))).toBe(
      "status() gave no answer: not within 5 ms",
    );
  });
});

test("the reasons why a node is not ready are counted, without the final abort", async () => {
  const readiness = new Readiness();
  const failing = Promise.reject<NodeStatus>(new Error("status() threw `field start is missing`"));
  const stop = new AbortController();
  for (let times = 0; times < 3; times += 1) expect(await readiness.isReady(failing, stop.signal)).toBe(false);
  expect(await readiness.isReady(Promise.resolve({ ...good, ready: false }), stop.signal)).toBe(false);
  stop.abort();
  expect(await readiness.isReady(Promise.reject(new Error("aborted")), stop.signal)).toBe(false);
  expect(readiness.error(n2, 1, "", [])).not.toBeInstanceOf(DescriptionError);
  expect(readiness.message(n2, 20_000)).toBe(
    "n2 was not ready within 20 s: status() returned `ready: false` (once), status() threw `field start is missing` (3 times)",
  );
  expect(await readiness.isReady(Promise.resolve(good))).toBe(true);
});

test("an error without a message is described by its cause", () => {
  expect(errorText(new AggregateError([new Error("connect ECONNREFUSED ::1:1"), new Error("b")]))).toBe(
    "connect ECONNREFUSED ::1:1",
  );
  expect(errorText({ code: 14 })).toBe('{"code":14}');
  expect(errorText(undefined)).toBe("undefined");
  expect(errorText(new RangeError(""))).toBe("RangeError");
});

test("a failed boot blames the description for errors and invalid answers, but not for unreachable nodes", async () => {
  const kindOf = async (status: () => Promise<unknown>): Promise<boolean> => {
    const readiness = new Readiness();
    const system = { status: status as System["status"] };
    await readiness.isReady(askStatus({ system, node: n2, nodes, admin, signal: new AbortController().signal }));
    return readiness.error(n2, 1, "", []) instanceof DescriptionError;
  };
  const refused = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" });
  expect(await kindOf(() => Promise.reject(new Error("field start is missing")))).toBe(true);
  expect(await kindOf(() => Promise.resolve({}))).toBe(true);
  expect(await kindOf(() => Promise.reject(new TypeError("fetch failed", { cause: refused })))).toBe(false);
  expect(await kindOf(() => Promise.reject(new AggregateError([refused])))).toBe(false);
  expect(await kindOf(() => Promise.resolve({ ...good, ready: false }))).toBe(false);
});
