import { setTimeout as elapse } from "node:timers/promises";
import type { Proxy } from "toxiproxy-node-client";
import { expect, test, vi } from "vitest";
import { RemoteProxy, RemoteServer } from "./remote.js";

/** Asks a server for a proxy that it makes after `afterMs`. Resolves to the proxy's name, or the error's text. */
async function createdAfter(afterMs: number): Promise<string> {
  const server = new RemoteServer("http://127.0.0.1:1");
  vi.spyOn(server.client, "createProxy").mockImplementation(({ name }) => elapse(afterMs, { name } as Proxy));
  const address = { host: "127.0.0.1", port: 2 };
  const ended = RemoteProxy.create(server, "link", address, address).then(({ name }) => name, String);
  await vi.advanceTimersByTimeAsync(afterMs);
  return ended;
}

test("a server on a busy machine may take ten seconds to make a proxy at boot", async () => {
  expect(await createdAfter(10_000)).toBe("link");
});

test("a creation that hangs ends with an error that names the proxy", async () => {
  expect(await createdAfter(60_000)).toContain("create proxy link on 127.0.0.1:2: no answer within 20000 ms");
});
