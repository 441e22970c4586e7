// On which links of a compose file one node calls another. test/applications/ has runs that break such connections.
import { expect, test } from "vitest";
import { linkName } from "../../../cluster/index.js";
import { mapValues, type Service } from "../file/model.js";
import { rolesOf } from "../file/roles.js";
import { callingLinksOf, linksOutOfReachOf, notesOnLinks } from "./calling-links.js";

type Services = Readonly<Record<string, Service>>;

function projectOf(services: Services, network = {}, exclude: readonly string[] = []) {
  const joined = mapValues(services, (service) => ({ networks: { default: null }, ...service }));
  const model = { name: "shop", services: joined, networks: { default: network } };
  const targets = Object.keys(services).filter((name) => !exclude.includes(name));
  return { model, roles: rolesOf(model, "c.yml", { targets }) };
}

const linksIn = (...args: Parameters<typeof projectOf>) => callingLinksOf(projectOf(...args)).map(linkName);
const obstaclesIn = (...args: Parameters<typeof projectOf>) =>
  linksOutOfReachOf(projectOf(...args)).map(({ caller, server, why }) => `${caller}>${server} ${why}`);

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

test("the links in an internal network can be broken", () => {
  expect(linksIn(shop, { internal: true })).toEqual(["api>store", "worker>store"]);
  expect(obstaclesIn(shop, { internal: true })).toEqual([]);
});

const pooled = {
  api: { image: "shop", environment: { DATABASE_URL: "postgres://pool/shop" } },
  pool: { image: "pgbouncer", environment: { DB_HOST: "store" } },
  store: { image: "postgres" },
};

test("both sides of a pool can be broken", () => {
  expect(linksIn(pooled)).toEqual(expect.arrayContaining(["api>pool", "pool>store"]));
});

test("an excluded pool is named on both of its sides", () => {
  expect(notesOnLinks(projectOf(pooled, {}, ["pool"]))).toEqual([
    "Minos cannot break the requests from api to pool, because pool gets no faults; list it in x-minos.nodes, and not in exclude",
    "Minos cannot break the requests from pool to store, because pool gets no faults; list it in x-minos.nodes, and not in exclude",
  ]);
});

test("the links of an excluded monitor are not worth a word", () => {
  const api = { image: "shop", environment: { TRACES_URL: "http://jaeger:4317" } };
  const others = { jaeger: { image: "jaeger" }, adminer: { image: "adminer" } };
  expect(obstaclesIn({ ...shop, api, ...others }, {}, ["jaeger", "adminer"])).toEqual([]);
});

const volumes = [{ type: "volume", source: "sockets", target: "/run/store" }];
const isolated = { driver_opts: { "com.docker.network.bridge.gateway_mode_ipv4": "isolated" } };

test.each([
  ["unix-socket", "postgres:///shop?host=/run/store", "postgres", {}, []],
  ["unix-socket", "unix:///run/store/redis.sock", "redis", {}, []],
  ["no-gateway", "postgres://store/shop", "postgres", isolated, []],
  ["encrypted", "postgres://store/shop?sslmode=require", "postgres", {}, ["api>store"]],
  ["encrypted", "rediss://store:6379", "redis", {}, ["api>store"]],
  ["unknown", "store:9092", "apache/kafka", {}, ["api>store"]],
])("the obstacle %s is found in %s", (why, url, image, network, breakable) => {
  const services = { api: { image: "shop", environment: { STORE_URL: url }, volumes }, store: { image, volumes } };

  expect(obstaclesIn(services, network)).toEqual([`api>store ${why}`]);
  expect(linksIn(services, network)).toEqual(breakable);
});
