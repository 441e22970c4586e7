// Which connections get a second client, shown with stand-ins that answer a ping or do not.
import type { NatsConnection } from "@nats-io/transport-node";
import { expect, test, vi } from "vitest";
import { keepSpare, takeSpare } from "./spare-connections.js";

function spareAt(port: number, flush: () => Promise<void> = async () => undefined) {
  let isClosed = false;
  const close = async (): Promise<void> => {
    isClosed = true;
  };
  const connection = { flush, close, isClosed: () => isClosed } as NatsConnection;
  keepSpare({ host: "127.0.0.1", port }, connection);
  return connection;
}

const take = (port: number) => takeSpare({ host: "127.0.0.1", port });

test("a spare connection goes to one client of the same server", async () => {
  const connection = spareAt(1);

  expect([await take(2), await take(1), await take(1)]).toEqual([null, connection, null]);
});

test("a connection that answers no ping is closed, so that it cannot make a server look unavailable", async () => {
  const connection = spareAt(3, () => new Promise(() => undefined));

  const taken = take(3);
  await vi.runAllTimersAsync();

  expect(await taken).toBeNull();
  expect(connection.isClosed()).toBe(true);
});

test("a connection that nobody takes is closed", () => {
  const connection = spareAt(4);

  vi.runAllTimers();

  expect(connection.isClosed()).toBe(true);
});
