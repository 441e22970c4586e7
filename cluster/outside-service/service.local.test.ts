// The outside service on real sockets.
import { brotliCompressSync, gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import type { ServiceCall } from "../../history/index.js";
import { OutsideService } from "./service.js";

async function openService() {
  const service = new OutsideService();
  onTestFinished(() => service.close());
  const calls: ServiceCall[] = [];
  service.desk.onCall = (call) => calls.push(call);
  return { service, calls, url: await service.admit("n1", "127.0.0.1") };
}

test("each node has an address of its own, by which its calls are known", async () => {
  const { service, calls, url } = await openService();
  const secondUrl = await service.admit("n2", "127.0.0.1");

  await fetch(`${url}/charges?id=1100000001`, { method: "POST" });
  await fetch(secondUrl, { method: "PUT", headers: { "content-encoding": "gzip" }, body: gzipSync("[1100000002]") });

  expect(calls).toEqual([
    { caller: "n1", method: "POST", path: "/charges", ids: [1_100_000_001], result: "carried-out" },
    { caller: "n2", method: "PUT", path: "", ids: [1_100_000_002], result: "carried-out" },
  ]);
});

test("a call whose body cannot be unpacked is carried out, and recorded as unread", async () => {
  const { calls, url } = await openService();
  const body = brotliCompressSync("[1100000001]");

  for (const encoding of ["BR", "zstd", "gzip"])
    await fetch(url, { method: "POST", headers: { "content-encoding": encoding }, body });

  const unread = { ids: [], unread_body: true, result: "carried-out" };
  expect(calls).toMatchObject([{ ids: [1_100_000_001] }, unread, unread]);
});

test("a call without a node's path is refused, and so is one from an address outside the run", async () => {
  const { service, calls, url } = await openService();

  const withoutPath = await fetch(new URL("/charges/1100000001", url), { method: "POST" });
  service.isOwnAddress = async () => false;
  const fromStranger = await fetch(`${url}/charges/1100000001`, { method: "POST" });

  expect([withoutPath.status, fromStranger.status]).toEqual([403, 403]);
  expect(calls).toEqual([]);
});
