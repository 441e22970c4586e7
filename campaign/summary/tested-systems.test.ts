import { expect, test } from "vitest";
import "../../extensions/install.js";
import type { Header } from "../record/header.js";
import { systemsOf } from "./tested-systems.js";

test.each([
  [{ kind: "hunt", load: { system: "store", settings: "bug=M14" } }, ["the included store (bug=M14)"]],
  [
    {
      kind: "hunt",
      load: { system: "compose", settings: "A=1" },
      words: { compose: "c.yml", client: "./c", set: "A=1" },
    },
    ["c.yml (A=1)"],
  ],
  [
    { kind: "campaign", plans: [{ system: "nats" }], words: { system: "etcd", systemVersion: "3.5.9" } },
    ["etcd 3.5.9"],
  ],
  [{ kind: "campaign", plans: [{}, { nodes: 3 }, { kubernetes: "k8s" }], words: {} }, ["the included store", "k8s"]],
  [{ kind: "campaign", plans: [{}], words: { mutant: "M13" } }, ["the included store (bug=M13)"]],
])("the systems of %j are %j", (work, systems) => {
  expect(systemsOf({ work } as unknown as Header)).toEqual(systems);
});
