// Which containers of a compose file count as one service.
import { expect, test } from "vitest";
import { tiersOf, type Model } from "./model.js";

const of = (services: Model["services"]) => tiersOf({ name: "shop", services }, Object.keys(services));
const running = (command: string, image = "one") => ({ image, command: [command] });

test("containers of one image are alike if a number tells them apart, or if they start in the same way", () => {
  expect(of({ "etcd-1": running("--name=1"), "etcd-2": running("--name=2") })).toBeUndefined();
  expect(of({ left: running("serve 1 right:7001"), right: running("serve 2 left:7001") })).toBeUndefined();
});

test("two services of one image that know of no other service are no replicas", () => {
  const redis = running("redis-server --appendonly yes");
  expect(of({ cache: redis, queue: redis })).toEqual({ cache: "cache", queue: "queue" });
});

test("a lone service keeps the number in its name", () => {
  expect(of({ filer: running("filer"), s3: running("gateway") })).toEqual({ filer: "filer", s3: "s3" });
});

test("another command under another name, or another image, makes another service", () => {
  const services = { master: running("master"), volume1: running("a"), volume2: running("b") };
  expect(of(services)).toEqual({ master: "master", volume1: "volume", volume2: "volume" });
  expect(of({ n1: running("a"), n2: running("a", "other") })).toEqual({ n1: "n1", n2: "n2" });
});

test("the tiers of x-minos overrule the guess", () => {
  const model = { name: "shop", services: { left: running("a"), right: running("b"), app: running("c") } };
  const tiersIn = (stated: Record<string, string>) => tiersOf(model, ["left", "right", "app"], stated);
  expect(tiersIn({ left: "db", right: "db" })).toEqual({ left: "db", right: "db", app: "app" });
  expect(tiersIn({ left: "db", right: "db", app: "db" })).toBeUndefined();
});
