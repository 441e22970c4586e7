// A server of this process stands for the API server.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../test/testing/minos.js";
import { Api } from "./api.js";
import { removePod } from "./pods/replacements.js";
import { podNamed } from "./testing/pods.js";

/** Connects to a server that answers with status 429 and each of these bodies in turn, and then accepts every call. */
async function connectAfter(refusals: readonly (string | object)[]) {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    const refusal = refusals[paths.length];
    paths.push(request.url ?? "");
    const headers = { "content-type": typeof refusal === "string" ? "text/plain" : "application/json" };
    response.writeHead(refusal === undefined ? 200 : 429, { ...headers, "retry-after": "0" });
    response.end(typeof refusal === "string" ? refusal : JSON.stringify(refusal ?? {}));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");

  const cluster = {
    server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    "insecure-skip-tls-verify": true,
  };
  const config = { clusters: [{ name: "c", cluster }], contexts: [{ name: "mock", context: { cluster: "c" } }] };
  const file = join(temporaryFolder(), "kubeconfig");
  writeFileSync(file, JSON.stringify(config));
  vi.stubEnv("KUBECONFIG", file);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    server.close();
  });
  return { api: await Api.connect("mock"), paths };
}

test("a call that meets a rate limit is sent again", async () => {
  const { api, paths } = await connectAfter(["Too many requests", { message: "slow down" }]);
  await expect(api.call("GET", "/version")).resolves.toEqual({});
  expect(paths).toHaveLength(3);
});

test.each([
  ["accepted", "a rate limit", "Too many requests"],
  ["refused", "a disruption budget", { details: { causes: [{ reason: "DisruptionBudget" }] } }],
])("an eviction is %s after the answer of %s", async (result, _, refusal) => {
  const { api } = await connectAfter([refusal]);
  expect(await removePod(api, podNamed("db", {}), "evict")).toBe(result);
});
