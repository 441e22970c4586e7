// A node's network faults and counters must outlast its pods, and must know all addresses from which it answers.
import type { V1ServiceSpec } from "@kubernetes/client-node";
import { expect, test } from "vitest";
import { deferred } from "../../../common/index.js";
import { podNamed } from "../testing/pods.js";
import { addressesOf, LastingFilter } from "./pod-links.js";

function filterAnswering(...answer: readonly string[]) {
  const requests: string[] = [];
  async function request(...fields: readonly (string | number)[]) {
    requests.push(fields.join(" "));
    return answer;
  }
  return { requests, request, close: () => undefined };
}

test("the filter of a new pod gets the latest peers, and then the latest fault of each link", async () => {
  const lasting = new LastingFilter();
  for (const line of ["peers - a b", "set 1 drop", "set 2 stall", "probe a", "set 1 pass", "peers - a c"])
    await lasting.request(...line.split(" "));
  const filter = filterAnswering();

  await lasting.replace(filter);

  expect(filter.requests).toEqual(["peers - a c", "set 1 pass", "set 2 stall"]);
});

test("counters go on in a new pod, but the old pod's connections are no longer open", async () => {
  const lasting = new LastingFilter();
  await lasting.replace(filterAnswering("10,8,2,3,4"));
  await lasting.request("count");

  await lasting.replace(null);
  expect(await lasting.request("count")).toEqual(["10,8,2,0,4"]);

  await lasting.replace(filterAnswering("1,1,1,1,1"));
  await lasting.request("count");
  expect(await lasting.request("count")).toEqual(["11,9,3,1,5"]);
});

test("the bytes that a delay still held in the old pod count as lost, and not as under way for ever", async () => {
  const lasting = new LastingFilter();
  await lasting.replace(filterAnswering("100,60,0,1,1"));
  await lasting.request("count");

  await lasting.replace(null);

  expect(await lasting.request("count")).toEqual(["100,60,40,0,1"]);
});

test("a filter that ends fails a request, unless it is being replaced", async () => {
  const lasting = new LastingFilter();
  const answer = deferred<readonly string[]>();
  const filter = { request: () => answer.promise, close: () => answer.reject(new Error("it has ended")) };
  await lasting.replace(filter);

  const underWay = lasting.request("count");
  await lasting.replace(null);
  expect(await underWay).toEqual([]);

  await lasting.replace(filter);
  await expect(lasting.request("count")).rejects.toThrow("it has ended");
});

test.each<[string, Partial<V1ServiceSpec>, readonly string[]]>([
  ["that selects only this pod counts", { selector: { role: "primary" } }, ["10.0.0.1", "10.96.0.5"]],
  ["that also leads to others does not count", { selector: { app: "db" } }, ["10.0.0.1"]],
  ["without a selector does not count", {}, ["10.0.0.1"]],
  ["that is headless does not count", { selector: { role: "primary" }, clusterIP: "None" }, ["10.0.0.1"]],
])("the address of a Service %s", (_, spec, expected) => {
  const primary = podNamed("db-1", { metadata: { labels: { app: "db", role: "primary" } } });

  const addresses = addressesOf(primary, [primary, podNamed("db-2")], [{ spec: { clusterIP: "10.96.0.5", ...spec } }]);

  expect([...addresses.values()]).toEqual(expected);
});
