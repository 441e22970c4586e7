import { expect, test } from "vitest";
import { NotSent, type ClientRequest, type JsonValue } from "../../cluster/index.js";
import { wrongRevision } from "./errors.js";
import { perform, type Key } from "./register.js";
import type { Reads } from "./settings.js";

/** A key whose revisions are `values`. Its first `staleGets` gets miss the last write. */
function keyWith(values: JsonValue[], staleGets = 0): Key {
  const entryAt = (revision: number) => ({ value: values[revision - 1] ?? null, revision });
  let gets = 0;
  return {
    get: () => {
      gets += 1;
      return Promise.resolve(entryAt(values.length - (gets <= staleGets ? 1 : 0)));
    },
    put: (value) => Promise.resolve(values.push(value)),
    delete: () => Promise.resolve(values.push(null)),
    update: (value, revision) => Promise.resolve(revision === values.length && values.push(value) > 0),
    successorOf: (revision) => Promise.resolve(revision < values.length ? entryAt(revision + 1) : null),
  };
}

const get = { function: "get", key: "k", input: null };
const cas = { function: "cas", key: "k", input: { expected: "A", new: "B" } };
const run = (key: Key, request: ClientRequest, reads: Reads = "confirmed") =>
  perform(key, request, reads, new AbortController().signal);

test("a confirmed get never returns a stale value, and a plain get does not hide one", async () => {
  expect(await run(keyWith(["A", "B"], 1), get)).toBe("B");
  expect(await run(keyWith(["A", "B"], 1), get, "leader")).toBe("A");
});

test.each([
  { values: ["C", "A"], output: { status: "ok" }, after: "B" },
  { values: ["A", "A"], output: { status: "ok" }, after: "B" },
  { values: ["A"], output: { status: "ok" }, after: "B" },
  { values: ["A", "C"], output: { status: "mismatch", observed: "C" }, after: "C" },
])("a cas compares the last of $values, even after a stale get", async ({ values, output, after }) => {
  expect(await run(keyWith(values, 1), cas, "replica")).toEqual(output);
  expect(values.at(-1)).toBe(after);
});

test("a key stays absent when a get confirms its absence", async () => {
  const key = keyWith([]);
  expect(await run(key, get)).toBeNull();
  expect(await run(key, cas)).toEqual({ status: "not-found" });
});

test("a cas whose refused update took effect is indeterminate", async () => {
  const key = keyWith(["A"]);
  await expect(run({ ...key, update: (value) => key.put(value).then(() => false) }, cas)).rejects.toThrow(
    wrongRevision,
  );
});

test("a cas that only gets stale values fails", async () => {
  await expect(run(keyWith(["A", "C"], Infinity), cas)).rejects.toThrow(NotSent);
});
