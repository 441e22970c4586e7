// toxiproxy-node-client against the server: the package ships no tests, so these make every call
// that Minos makes, and check what it hands back.
import { Toxiproxy } from "toxiproxy-node-client";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { RunningProxyServer } from "../running-server.js";

export function clientCases(start: () => Promise<RunningProxyServer>): void {
  describe("toxiproxy-node-client", () => {
    let server: RunningProxyServer;
    let client: Toxiproxy;

    beforeEach(async () => {
      server = await start();
      client = new Toxiproxy(server.api);
    });
    afterEach(() => server.stop());

    const create = (name = "redis") => client.createProxy({ name, listen: "localhost:0", upstream: "localhost:6379" });
    const listed = async () => (await client.getAll())["redis"] ?? expect.fail("the proxy is not listed");
    const bandwidth = {
      name: "slow",
      type: "bandwidth" as const,
      stream: "upstream" as const,
      toxicity: 1,
      attributes: { rate: 1000 },
    };

    test("creates a proxy and gets it back by name", async () => {
      const made = await create();
      expect(made).toMatchObject({ name: "redis", upstream: "localhost:6379", enabled: true });
      expect(made.listen).toMatch(/^127\.0\.0\.1:\d+$/);
      expect((await listed()).toJson()).toEqual(made.toJson());
    });

    test("rejects a proxy that exists", async () => {
      await create();
      await expect(create()).rejects.toThrow("Request failed with status code 409");
    });

    test("disables a proxy", async () => {
      const proxy = await create();
      const { listen } = proxy;
      const updated = await proxy.update({ enabled: false, listen, upstream: "localhost:6379" });
      expect(updated).toMatchObject({ enabled: false, listen, upstream: "localhost:6379" });
      expect((await listed()).enabled).toBe(false);
    });

    test("removes a proxy", async () => {
      const proxy = await create();
      await proxy.remove();
      await expect(proxy.remove()).rejects.toThrow("404");
      expect(await client.getAll()).toEqual({});
    });

    test("lists all proxies", async () => {
      await create("one");
      await create("two");
      expect(Object.keys(await client.getAll()).toSorted()).toEqual(["one", "two"]);
    });

    test("adds and removes a toxic", async () => {
      const proxy = await create();
      const toxic = await proxy.addToxic(bandwidth);
      expect(toxic.toJson()).toEqual(bandwidth);
      await toxic.remove();
      await expect(toxic.remove()).rejects.toThrow("404");
    });

    test("rejects a toxic that exists or is unknown", async () => {
      const proxy = await create();
      await proxy.addToxic(bandwidth);
      await expect(proxy.addToxic(bandwidth)).rejects.toThrow("409");
      await expect(proxy.addToxic({ ...bandwidth, name: "x", type: "down" })).rejects.toThrow("400");
    });

    test.each([
      ["latency", { latency: 1000, jitter: 100 }],
      ["bandwidth", { rate: 1000 }],
      ["slow_close", { delay: 1000 }],
      ["timeout", { timeout: 1000 }],
      ["reset_peer", { timeout: 1000 }],
      ["slicer", { average_size: 64, size_variation: 32, delay: 10 }],
      ["limit_data", { bytes: 1000 }],
    ] as const)("adds a toxic of type %s", async (type, attributes) => {
      const proxy = await create();
      const body = { name: `a-${type}`, type, stream: "downstream" as const, toxicity: 1, attributes };
      expect((await proxy.addToxic(body)).toJson()).toEqual(body);
    });

    test("gets the version, as raw text", async () => {
      expect(await client.getVersion()).toMatch(/^\{"version": "[^"]+"\}\n$/);
    });
  });
}
