// On which links of a compose file one node calls another. test/applications/ has runs that break such connections.
import { expect, test } from "vitest";
import { linkName } from "../../../cluster/index.js";
import { mapValues, type Service } from "../file/model.js";
import { rolesOf } from "../file/roles.js";
import { callingLinksOf } from "./diversions.js";

function linksIn(services: Readonly<Record<string, Service>>, network = {}): readonly string[] {
  const joined = mapValues(services, (service) => ({ networks: { default: null }, ...service }));
  const model = { name: "shop", services: joined, networks: { default: network } };
  return callingLinksOf({ model, roles: rolesOf(model, "c.yml", { targets: Object.keys(services) }) }).map(linkName);
}

const shop = { api: { image: "shop" }, worker: { image: "shop", command: ["work"] }, store: { image: "postgres" } };

test("each service of an application calls its database, even if the file does not say so", () => {
  expect(linksIn(shop)).toEqual(["api>store", "worker>store"]);
});

test("a service calls another whose address it is given", () => {
  const api = { image: "shop", environment: { STOCK_URL: "http://stock:80" } };
  expect(linksIn({ api, stock: { image: "stock" } })).toEqual(["api>stock"]);
});

test("two programs of an application call each other although they share an image", () => {
  const api = { image: "shop", command: ["node", "api.js"], environment: { STOCK_URL: "http://stock:80" } };
  expect(linksIn({ api, stock: { image: "shop", command: ["node", "stock.js"] } })).toEqual(["api>stock"]);
});

test("the replicas of one system do not count as each other's callers", () => {
  const replica = { image: "redis", command: ["--replicaof", "primary"] };
  expect(linksIn({ primary: { image: "redis" }, replica })).toEqual([]);
});

test("no relay can stand in an internal network", () => {
  expect(linksIn(shop, { internal: true })).toEqual([]);
});
