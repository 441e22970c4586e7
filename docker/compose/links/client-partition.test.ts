// The fault is made with `defineFault`, and still tells the judge what it does.
import { expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import { kindsWith, lossByKindOf } from "../../../nemesis/index.js";
import { clientPartition } from "./client-partition.js";

test("a client-partition takes the way from the clients away, so their time-outs are excused", () => {
  const kinds = kindsWith([clientPartition(nodeName("client"))]);

  expect(lossByKindOf(kinds).get("client-partition")).toBe("clients");
});
