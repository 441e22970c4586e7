import { expect, test, vi } from "vitest";
import { eventually, inVirtualTime } from "../test/testing/clock.js";
import { libraryClient, NotSent, type Connection, type KnownError } from "./library-client.js";

const errors: KnownError[] = [
  { name: "refused", pattern: /read only/, outcome: "fail", evidence: "" },
  { name: "deposed", pattern: /leader changed/, outcome: "info", evidence: "" },
  { name: "mismatch", pattern: /bad version/, outcome: "ok", evidence: "" },
];
const never = () => new Promise<never>(() => undefined);

function clientThat(perform: Connection["perform"], opened: Promise<void> = Promise.resolve()) {
  const connection = { perform: vi.fn(perform), close: vi.fn<() => void>(), isOpen: vi.fn(() => true) };
  const open = vi.fn(() => opened.then(() => connection));
  const hooks = { called: vi.fn<() => void>(), returned: vi.fn<() => void>() };
  const client = libraryClient({ open, errors });
  const invoke = (name = "put", timeoutMs = 60_000) =>
    client.invoke({ function: name, key: "k", input: 1, timeoutMs }, hooks);
  return { client, connection, open, hooks, invoke };
}

test("the call is stamped before the request, and one connection serves many operations", async () => {
  const { invoke, hooks, connection, open } = clientThat(async () => 7);
  expect(await invoke("get")).toEqual({ outcome: "ok", output: 7 });
  expect(hooks.called).toHaveBeenCalledBefore(connection.perform);
  expect(hooks.returned).toHaveBeenCalledAfter(connection.perform);
  await invoke();
  expect(open).toHaveBeenCalledOnce();
  connection.isOpen.mockReturnValueOnce(false);
  await invoke();
  expect(open).toHaveBeenCalledTimes(2);
});

test.each([
  ["put", new Error("read only"), "fail", "refused"],
  ["put", new Error("leader changed"), "info", "deposed"],
  ["put", new Error("never seen"), "info", "never seen"],
  ["put", new Error("bad version"), "info", "mismatch"],
  ["get", new Error("never seen"), "fail", "never seen"],
  ["cas", new NotSent(new Error("leader changed")), "fail", "deposed"],
])("a %s that throws %s ends as %s", async (name, thrown, outcome, error) => {
  const { invoke, connection } = clientThat(() => Promise.reject(thrown));
  expect(await invoke(name)).toEqual({ outcome, error });
  expect(connection.perform).toHaveBeenCalledOnce();
});

test("a write without an answer is unknown, and its connection is closed", async () => {
  const { invoke, connection, hooks } = clientThat(never);
  expect(await inVirtualTime(invoke("put", 1))).toEqual({ outcome: "info", error: "timeout" });
  expect(connection.close).toHaveBeenCalledOnce();
  expect(hooks.returned).not.toHaveBeenCalled();
});

test("a connection that opens too late sends nothing for the failed write, but serves the next", async () => {
  let connect = (): void => undefined;
  const { invoke, connection, open } = clientThat(async () => null, new Promise((resolve) => (connect = resolve)));
  expect(await inVirtualTime(invoke("put", 1))).toMatchObject({ outcome: "fail" });
  connect();
  await eventually(() => open.mock.settledResults[0]?.type === "fulfilled");
  expect(connection.perform).not.toHaveBeenCalled();
  expect(await invoke()).toMatchObject({ outcome: "ok" });
  expect(open).toHaveBeenCalledOnce();
});

test("closing the client ends a pending write as unknown", async () => {
  const { client, invoke, connection } = clientThat(never);
  const pending = invoke();
  await eventually(() => connection.perform.mock.calls.length > 0);
  client.close();
  expect(await pending).toMatchObject({ outcome: "info" });
});
