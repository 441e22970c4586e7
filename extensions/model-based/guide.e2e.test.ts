// The model of docs/object-models.md, through the built command, on a replicated store in Python.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "../../test/testing/cases.js";
import { lenientRequirements } from "../../test/testing/minos.js";
import { projectOf } from "../../test/verdicts/project.js";

const [, example = ""] = /```js\n(.+?)```/s.exec(readFileSync("docs/object-models.md", "utf8")) ?? [];

const forgetsRemovals = `
from store import Store

class ForgetsRemovals(Store):
    has_restarted = False

    def apply(self, function, key, value, at):
        self.has_restarted = self.has_restarted or self.is_recovering
        if not (self.has_restarted and function in ("bucket-remove", "bucket-clear")):
            super().apply(function, key, value, at)

ForgetsRemovals().serve()
`;

const plan = {
  time_limit_ms: 6_000,
  faults: [{ kind: "kill", target: { by: "name", nodes: ["n2"] }, at_ms: 3_000, for_ms: 300, glitch: true }],
  requirements: lenientRequirements,
};

/** The example takes the system from `system.mjs`, where the stores of the tests have a function of their settings. */
function projectWith(program: string, module = example) {
  const project = projectOf("stores");
  const write = (name: string, text: string): void => writeFileSync(join(project.folder, name), text);

  write("forgets_removals.py", forgetsRemovals);
  write("plan.json", JSON.stringify(plan));
  write("modelled.mjs", module.replace("(system,", `(system({ case: "${program}" }),`));
  return project;
}

const modelled = ["./modelled.mjs", "--on", "local"];
const runOfPlan = ["run", "--system", ...modelled, "--plan", "plan.json", "--seed", "1"];

test("a node that ignores all removals since its restart is found, also by `minos check`", async () => {
  const project = projectWith("forgets_removals");

  const { code } = await project.minos(runOfPlan);
  const checked = await project.minos(["check", "results/latest"]);

  expect(project.verdict().violations[0]?.fingerprint).toBe("wrong answer/object models/bucket.bucket-list");
  expect([code, checked.code]).toEqual([1, 1]);
});

test("the correct store is valid, also through a client in Python", async () => {
  const project = projectWith("store");
  const client = `python3 -BS ${resolve("extensions/model-based/testing/client.py")}`;

  const { code, out } = await project.minos([...runOfPlan, "--client", client]);

  expect(code, out).toBe(0);
  expect(project.verdict().checkers).toContainEqual(expect.objectContaining({ checker: "object models", valid: true }));
});

if (isNightly) {
  test("check-system calls a model wrong that accepts any answer", async () => {
    const module = example.replace(
      "(entries) => ({ output: entries })",
      "(_state, _input, seen) => ({ output: seen })",
    );

    const { out } = await projectWith("store", module).minos(["check-system", ...modelled, "--json"]);

    expect(JSON.parse(out)).toMatchObject({
      findings: [{ kind: "wrong", message: expect.stringContaining("nothing could contradict the model bucket") }],
    });
  });
}
