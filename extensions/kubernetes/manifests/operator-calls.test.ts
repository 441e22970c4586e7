import { expect, test } from "vitest";
import { object, read, resource, store } from "./testing/objects.js";

const base = resource("Base", "db", {
  instances: 3,
  vault: { url: "https://vault.corp.example:8200" },
  login: "backup",
});
const secret = (name: string) => object("Secret", name, { stringData: { url: `https://${name}.corp.example/x` } });

test("the dry run names what a resource, and the Secret that it refers to, tell an operator outside the run", () => {
  const { notes, operatorCalls } = read([base, secret("backup"), secret("unrelated")]);

  expect(operatorCalls.map(({ host }) => host).toSorted()).toEqual([
    "a host in Secret backup",
    "vault.corp.example:8200",
  ]);
  expect(notes).toContainEqual(expect.stringMatching(/^an operator outside the run.*vault\.corp\.example:8200/));
});

test("an operator among the manifests is behind the firewall", () => {
  expect(read([base, store("manager"), "x-minos: { operator: manager }"]).operatorCalls).toEqual([]);
});
