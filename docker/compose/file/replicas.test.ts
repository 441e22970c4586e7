// Which compose files count as replicated systems, whose hunts get held threads and late messages.
import { expect, test } from "vitest";
import type { Service } from "./model.js";
import { hasReplicatedPeers } from "./replicas.js";
import { rolesOf } from "./roles.js";

const member = { image: "store", command: ["--join", "store-1:7000,store-2:7000"] };
const api = { image: "shop", ports: [{ target: 80 }], environment: { DATABASE_URL: "postgres://db-1" } };
const script = (file: string) => ({ image: "python", command: ["python", "-u", file] });
const worker = { ...script("work.py"), depends_on: { api: {} } };
const db = { image: "postgres" };

test.each<[string, Record<string, Service>, boolean]>([
  ["servers that name each other are peers", { "store-1": member, "store-2": member }, true],
  ["the copies of a well-known database are peers", { "db-1": db, "db-2": db }, true],
  ["two scripts of one interpreter are no peers", { api: script("api.py"), worker }, false],
  ["a single server has no peers", { "store-1": member }, false],
  ["copies without data that do not know each other are no peers", { "api-1": api, "api-2": api }, false],
  ["an application stays one if its database is replicated", { api, "db-1": db, "db-2": db }, false],
])("%s", (_, services, expected) => {
  const model = { name: "test", services };
  const roles = rolesOf(model, "c.yml", { targets: Object.keys(services) });

  expect(hasReplicatedPeers({ model, roles })).toBe(expected);
});
