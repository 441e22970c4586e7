import { expect, test, vi } from "vitest";
import { eventually, inVirtualTime } from "../../test/testing/clock.js";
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

test("a client hands out the token of its connection, and opens the next one with the session's token", async () => {
  const connections: Connection[] = [];
  const open = async (_: AbortSignal, token: unknown) => {
    const sessionToken = () => Number(token) + 1;
    connections.push({ perform: async () => null, sessionToken, isOpen: () => false, close: () => undefined });
    return connections.at(-1) as Connection;
  };
  const client = libraryClient({ open });
  const hooks = { called: vi.fn<(connection?: object) => void>(), returned: () => undefined };
  const put = { function: "put", key: "k", input: 1, timeoutMs: 60_000 };

  expect(await client.invoke({ ...put, sessionToken: 1 }, hooks)).toMatchObject({ sessionToken: 2 });
  expect(await client.invoke({ ...put, sessionToken: 5 }, hooks)).toMatchObject({ sessionToken: 6 });

  const named = hooks.called.mock.calls.map(([connection]) => connections.indexOf(connection as Connection));
  expect(named).toEqual([0, 1]);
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

test("a write without an answer is indeterminate, and its connection is closed", async () => {
  const { invoke, connection, hooks } = clientThat(never);
  expect(await inVirtualTime(invoke("put", 1))).toEqual({ outcome: "info", error: "timeout" });
  expect(connection.close).toHaveBeenCalledOnce();
  expect(hooks.returned).not.toHaveBeenCalled();
});

test("a connection that opens too late sends nothing for the failed write, but serves the next", async () => {
  let connect = (): void => undefined;
  const { invoke, connection, open } = clientThat(
    async () => null,
    new Promise((resolve) => {
      connect = resolve;
    }),
  );
  expect(await inVirtualTime(invoke("put", 1))).toMatchObject({ outcome: "fail" });
  connect();
  await eventually(() => open.mock.settledResults[0]?.type === "fulfilled");
  expect(connection.perform).not.toHaveBeenCalled();
  expect(await invoke()).toMatchObject({ outcome: "ok" });
  expect(open).toHaveBeenCalledOnce();
});

test("closing the client ends a pending write as indeterminate", async () => {
  const { client, invoke, connection } = clientThat(never);
  const pending = invoke();
  await eventually(() => connection.perform.mock.calls.length > 0);
  client.close();
  expect(await pending).toMatchObject({ outcome: "info" });
});

test.each(["during", "after"])("a listener added %s an operation never hears the time-out of another", async (when) => {
  const heard = vi.fn<() => void>();
  const { invoke, connection } = clientThat(async () => null);
  await invoke();
  let listen = (): void => undefined;
  connection.perform.mockImplementationOnce(async (_, signal) => {
    listen = () => signal.addEventListener("abort", heard);
    if (when === "during") listen();
    return null;
  });
  await invoke();
  if (when === "after") listen();
  connection.perform.mockImplementationOnce(never);
  expect(await inVirtualTime(invoke("put", 1))).toEqual({ outcome: "info", error: "timeout" });
  expect(connection.perform.mock.lastCall?.[1].aborted).toBe(true);
  expect(heard).not.toHaveBeenCalled();
});

test("an operation's time limit reaches no later operation, and not the signal that opened the connection", async () => {
  const { invoke, connection } = clientThat(async () => null);
  for (let count = 0; count < 3; count++) await invoke("put", 5);
  await vi.advanceTimersByTimeAsync(10);
  connection.perform.mockImplementationOnce(never);
  await inVirtualTime(invoke("put", 1));
  expect(await invoke()).toEqual({ outcome: "ok", output: null });
  const signals = connection.perform.mock.calls.map(([, signal]) => signal);
  expect([0, 3, 4].map((place) => signals[place]?.aborted)).toEqual([false, true, false]);
  expect(signals[1]).toBe(signals[2]);
});
