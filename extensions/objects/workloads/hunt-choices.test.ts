// Which workloads a hunt on real nodes chooses, among those of the base, of objects and of transactions.
import { describe, expect, test } from "vitest";
import { realHuntOf, workloadsSupportedBy } from "../../../campaign/hunt/choices.js";
import "../../transactions/extension.js";
import "../../../system/extension.js";

const ofStore = await realHuntOf({ on: "local", nodes: 3 });

describe("the choices of a hunt", () => {
  test("put the workloads that the system's functions allow into one run, the default one first", () => {
    const [first] = ofStore.choices;
    const names = [...new Set(first?.pairs.map(({ workload }) => workload))];

    expect(names[0]).toBe("register");
    expect(names).toEqual(expect.arrayContaining(["set", "list-append"]));
    expect(names.filter((name) => ["watch", "bank", "scenario-1"].includes(name))).toEqual([]);
  });

  test("require no more than the system claims, by its isolation level or by a default workload of its own", () => {
    const { system, workload } = ofStore.prepared;
    const namesAt = (consistency: string) => {
      const database = { ...system, functions: ["transaction", "transfer", "balances"], defaults: { consistency } };
      return workloadsSupportedBy(database, workload, {}).map(({ name }) => name);
    };
    expect(namesAt("serializable")).toEqual(["list-append", "rw-register", "bank"]);
    expect(namesAt("read-committed")).toEqual(["list-append", "rw-register"]);
    const own = { ...workload, name: "eventual" };
    const module = { ...system, parts: { workloads: [own] } };
    expect(workloadsSupportedBy(module, own, {})).toEqual([own]);
  });

  test("leave out the sizes that would be refused, and keep what the user gives", async () => {
    const options = { on: "local", workload: "set,register", nemesis: "churn", time_limit_ms: 5_000 };

    const { choices, timeLimits } = await realHuntOf(options);

    const pairs = ["set", "register"].map((workload) => ({ workload, family: "churn" }));
    expect(choices.map((choice) => [choice.nodes, choice.pairs])).toEqual([6, 5, 4].map((nodes) => [nodes, pairs]));
    expect(new Set(Object.values(timeLimits))).toEqual(new Set([5_000]));
  });
});
