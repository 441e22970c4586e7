// Shows that the outcome is honest if a client throws, hangs or gives an invalid answer.
import { expect, test, vi } from "vitest";
import type { Client, ClientHooks, ClientReply } from "../client.js";
import { invokeClient, OpenInvocation } from "./invoke-client.js";

const asked = { function: "put", key: "x", input: 1, timeoutMs: 500 };

async function outcomeOf(invoke: (hooks: ClientHooks) => unknown) {
  const stamps: string[] = [];
  const client = { invoke: async (_: unknown, hooks: ClientHooks) => invoke(hooks), close: () => undefined } as Client;
  const reply = await invokeClient(async () => client, asked, {
    called: () => void stamps.push("called"),
    returned: () => void stamps.push("returned"),
  });
  return { reply, stamps };
}

test("an answer passes as it is, and what was left out is null", async () => {
  const whole: ClientReply = { outcome: "ok", output: 7, error: null, attempts: 2, systemIndex: 9 };
  expect((await outcomeOf(() => whole)).reply).toEqual(whole);
  expect((await outcomeOf(() => ({ outcome: "ok" }))).reply).toEqual({
    outcome: "ok",
    output: null,
    error: null,
    attempts: 1,
    systemIndex: null,
  });
});

test("a client that throws gives fail before the call, and info after it", async () => {
  const thrown = (): never => {
    throw new Error("no such field");
  };
  expect((await outcomeOf(thrown)).reply).toMatchObject({
    outcome: "fail",
    error: "the client threw `no such field`",
  });
  const afterCall = await outcomeOf((hooks) => {
    hooks.called();
    thrown();
  });
  expect(afterCall.reply).toMatchObject({ outcome: "info", error: "the client threw `no such field`" });
});

test("an invalid outcome becomes info", async () => {
  expect((await outcomeOf(() => ({ outcome: "success" }))).reply).toMatchObject({
    outcome: "info",
    error: 'the client answered `outcome: "success"`, which is not ok, fail or info',
  });
  expect((await outcomeOf(() => undefined)).reply.outcome).toBe("info");
});

test("an output that the history would record as {} becomes info", async () => {
  expect((await outcomeOf(() => ({ outcome: "ok", output: new Set([1]) }))).reply).toMatchObject({
    outcome: "info",
    error: "the client answered with an instance of Set in its output, which must hold only JSON values",
  });
});

test("a client that never answers is given up a second after its time-out, and can send nothing more", async () => {
  const kept: ClientHooks[] = [];
  const pending = outcomeOf((hooks) => {
    kept.push(hooks);
    return new Promise(() => undefined);
  });
  await vi.advanceTimersByTimeAsync(1_500);
  const { reply, stamps } = await pending;
  expect(reply).toMatchObject({
    outcome: "info",
    error: "the client gave no answer within its time-out of 500 ms",
  });
  expect(() => kept[0]?.called()).toThrow("an operation that has already ended");
  kept[0]?.returned();
  expect(stamps).toEqual([]);
});

test("a client that is closed and says nothing is given up a second later, however long its time-out", async () => {
  const client: Client = { invoke: () => new Promise(() => undefined), close: () => undefined };
  const stamps = { called: () => undefined, returned: () => undefined };
  const replies: ClientReply[] = [];
  const open = new OpenInvocation(stamps, (reply) => replies.push(reply));
  void open.start(async () => client, { ...asked, timeoutMs: 60_000 });
  open.clientClosed();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(replies).toMatchObject([{ outcome: "info", error: "the client was closed and gave no answer" }]);
  expect(vi.getTimerCount()).toBe(0);
});
