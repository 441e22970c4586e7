// The part of Toxiproxy's HTTP API that Minos calls, byte for byte: each test sends requests as they stand
// and compares status, content type and whole body. Ports, which the server draws, are written as
// PORT. The expectations were read off Toxiproxy 2.13, and the same file runs against it.
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { RunningProxyServer } from "../running-server.js";

interface Answer {
  readonly status: number;
  readonly type: string | null;
  readonly body: string;
}

const json = "application/json";
const plain = "text/plain; charset=utf-8";
const ok = (body: string): Answer => ({ status: 200, type: json, body });
const created = (body: string): Answer => ({ status: 201, type: json, body });
const error = (status: number, text: string): Answer => ({
  status,
  type: plain,
  body: `{"error":"${text}","status":${status}}\n`,
});
/** Only this text is compared, because the real server goes on with the message of Go's JSON decoder. */
const badBody = "bad request body";
const noContent: Answer = { status: 204, type: null, body: "" };
const notFound: Answer = { status: 404, type: plain, body: "404 page not found\n" };
const notAllowed: Answer = { status: 405, type: null, body: "" };

const proxyA = '{"name":"a","listen":"127.0.0.1:PORT","upstream":"localhost:1","enabled":true,"Logger":{},"toxics":[]}';
const latency =
  '{"attributes":{"latency":15,"jitter":0},"name":"latency_downstream","type":"latency","stream":"downstream","toxicity":1}';
const listing = (...toxics: string[]): Answer => ok(`{"a":${proxyA.replace("[]", `[${toxics.join()}]`)}}`);

export function apiCases(start: () => Promise<RunningProxyServer>): void {
  describe("the HTTP API", () => {
    let server: RunningProxyServer;

    beforeEach(async () => {
      server = await start();
    });
    afterEach(() => server.stop());

    const send = async (method: string, path: string, body?: unknown, agent = "test"): Promise<Answer> => {
      const response = await fetch(server.api + path, {
        method,
        headers: { "User-Agent": agent },
        ...(body === undefined ? {} : { body: typeof body === "string" ? body : JSON.stringify(body) }),
      });
      const text = (await response.text()).replace(/"bad request body: .*","status"/, `"${badBody}","status"`);
      const type = response.headers.get("content-type");
      return { status: response.status, type, body: text.replaceAll(/127\.0\.0\.1:\d+/g, "127.0.0.1:PORT") };
    };
    const makeA = () => send("POST", "/proxies", { name: "a", listen: "localhost:0", upstream: "localhost:1" });

    test("creates, lists and deletes a proxy", async () => {
      expect(await makeA()).toEqual(created(proxyA));
      expect(await send("GET", "/proxies")).toEqual(ok(`{"a":${proxyA}}`));
      expect(await send("DELETE", "/proxies/a")).toEqual(noContent);
      expect(await send("GET", "/proxies")).toEqual(ok("{}"));
      expect(await send("DELETE", "/proxies/a")).toEqual(error(404, "proxy not found"));
    });

    test("refuses a proxy that is malformed, incomplete, known or cannot listen", async () => {
      await makeA();
      expect(await makeA()).toEqual(error(409, "proxy already exists"));
      for (const [body, status, text] of [
        [{ listen: "localhost:0", upstream: "x:1" }, 400, "missing required field: name"],
        [{ name: "b", listen: "localhost:0" }, 400, "missing required field: upstream"],
        ["", 400, badBody],
        ["{", 400, badBody],
        [[1], 400, badBody],
        [{ name: 1 }, 400, badBody],
        [{ name: "b", enabled: "x" }, 400, badBody],
      ] as const)
        expect(await send("POST", "/proxies", body)).toEqual(error(status, text));
      for (const listen of ["nowhere", "8.8.8.8:99"])
        expect(await send("POST", "/proxies", { name: "b", listen, upstream: "x:1" })).toMatchObject({ status: 500 });
      expect(await send("GET", "/proxies")).toEqual(ok(`{"a":${proxyA}}`));
    });

    test("a proxy created disabled does not resolve its listen address until it is enabled", async () => {
      const body = { name: "d", listen: "localhost:0", upstream: "x:1", enabled: false };
      const disabled = '{"name":"d","listen":"localhost:0","upstream":"x:1","enabled":false,"Logger":{},"toxics":[]}';
      expect(await send("POST", "/proxies", body)).toEqual(created(disabled));
      const enabled = disabled.replace("localhost:0", "127.0.0.1:PORT").replace("false", "true");
      expect(await send("POST", "/proxies/d", { enabled: true })).toEqual(ok(enabled));
    });

    test("disables and enables a proxy", async () => {
      await makeA();
      expect(await send("POST", "/proxies/a", { enabled: false })).toEqual(ok(proxyA.replace("true", "false")));
      expect(await send("POST", "/proxies/a", { enabled: true })).toEqual(ok(proxyA));
      expect(await send("POST", "/proxies/a", "[]")).toEqual(error(400, badBody));
      expect(await send("POST", "/proxies/z", {})).toEqual(error(404, "proxy not found"));
    });

    test("creates toxics with their defaults, lists and deletes them", async () => {
      await makeA();
      const path = "/proxies/a/toxics";
      const upstream =
        '{"attributes":{"timeout":0},"name":"timeout_upstream","type":"timeout","stream":"upstream","toxicity":1}';
      expect(await send("POST", path, { type: "timeout", stream: "upstream", toxicity: 1 })).toEqual(ok(upstream));
      expect(await send("POST", path, { type: "latency", attributes: { latency: 15 } })).toEqual(ok(latency));
      expect(await send("GET", "/proxies")).toEqual(listing(upstream, latency));
      expect(await send("DELETE", `${path}/latency_downstream`)).toEqual(noContent);
      expect(await send("DELETE", `${path}/latency_downstream`)).toEqual(error(404, "toxic not found"));
      expect(await send("GET", "/proxies")).toEqual(listing(upstream));
    });

    test.each([
      ["latency", '{"latency":0,"jitter":0}'],
      ["bandwidth", '{"rate":0}'],
      ["slow_close", '{"delay":0}'],
      ["timeout", '{"timeout":0}'],
      ["reset_peer", '{"timeout":0}'],
      ["limit_data", '{"bytes":0}'],
    ])("knows %s with its attributes, all 0 by default", async (type, attributes) => {
      await makeA();
      expect(await send("POST", "/proxies/a/toxics", { type })).toEqual(
        ok(
          `{"attributes":${attributes},"name":"${type}_downstream","type":"${type}","stream":"downstream","toxicity":1}`,
        ),
      );
    });

    test("knows slicer with its attributes, all but the size 0 by default", async () => {
      await makeA();
      const attributes = '{"average_size":1,"size_variation":0,"delay":0}';

      expect(await send("POST", "/proxies/a/toxics", { type: "slicer", attributes: { average_size: 1 } })).toEqual(
        ok(
          `{"attributes":${attributes},"name":"slicer_downstream","type":"slicer","stream":"downstream","toxicity":1}`,
        ),
      );
    });

    test("refuses a toxic that is malformed, unknown or there already", async () => {
      await makeA();
      await send("POST", "/proxies/a/toxics", { type: "latency", attributes: { latency: 15 } });
      for (const [body, status, text] of [
        [{ type: "latency", attributes: { latency: 15 } }, 409, "toxic already exists"],
        [{ type: "latency", name: "l", attributes: { latency: 1.5 } }, 400, badBody],
        [{ type: "latency", name: "l", attributes: { latency: "1" } }, 400, badBody],
        [{ type: "nope" }, 400, "invalid toxic type"],
        [{}, 400, "invalid toxic type"],
        [{ type: "latency", stream: "sideways" }, 400, "stream was invalid, can be either upstream or downstream"],
        [[], 400, badBody],
      ] as const)
        expect(await send("POST", "/proxies/a/toxics", body)).toEqual(error(status, text));
      expect(await send("POST", "/proxies/z/toxics", {})).toEqual(error(404, "proxy not found"));
      expect(await send("GET", "/proxies")).toEqual(listing(latency));
    });

    test("answers wrong methods with 405, unknown paths with 404 and browsers with 403", async () => {
      await makeA();
      for (const [method, path] of [
        ["PUT", "/proxies"],
        ["POST", "/version"],
        ["PUT", "/proxies/a"],
        ["DELETE", "/proxies/a/toxics"],
        ["PUT", "/proxies/a/toxics/x"],
      ] as const)
        expect(await send(method, path)).toEqual(notAllowed);
      for (const path of ["/", "/nope", "/proxies/a/nope", "/proxies/a/toxics/b/c"])
        expect(await send("GET", path)).toEqual(notFound);
      expect(await send("GET", "/proxies", undefined, "Mozilla/5.0")).toEqual({
        status: 403,
        type: plain,
        body: "User agent not allowed\n",
      });
    });

    test("says its version", async () => {
      const answer = await send("GET", "/version");
      expect(answer).toMatchObject({ status: 200, type: "application/json;charset=utf-8" });
      expect(answer.body).toMatch(/^\{"version": "[^"]+"\}\n$/);
    });
  });
}
