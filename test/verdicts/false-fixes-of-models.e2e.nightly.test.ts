// No regression calls a bug fixed because its model has stopped looking at it.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectOf } from "./project.js";

const forgetsRemovals = `
from store import VARIANT, Store

class ForgetsRemovals(Store):
    def apply(self, function, *rest):
        if not (self.is_recovering and function == "bucket-remove" and VARIANT != "fixed"):
            super().apply(function, *rest)

ForgetsRemovals().serve()
`;

/** The model of the guide, which the variable MODEL can change in two ways. */
function modelledSystem(): string {
  const [, example = ""] = /```js\n(.+?)```/s.exec(readFileSync("docs/object-models.md", "utf8")) ?? [];
  const changes = `
    if (process.env.MODEL === "slip") bucket.operations["bucket-remove"].draw = () => undefined;
    if (process.env.MODEL === "excuse") bucket.excuse = (_, { faults }) => (faults.has("kill") ? "a kill loses data" : null);
    export { settings } from "./system.mjs";
  `;
  return example.replace("export default", `${changes}\nexport default`);
}

test("a regression does not pass if its model skips a write or excuses the bug", { timeout: 900_000 }, async () => {
  const project = projectOf("stores");
  const kill = { kind: "kill", target: { by: "all" }, for_ms: 300, glitch: true, paced: true };
  const plan = { time_limit_ms: "8s", faults: [1_000, 3_500].map((atMs) => ({ ...kill, at_ms: atMs })) };
  writeFileSync(join(project.folder, "forgets_removals.py"), forgetsRemovals);
  writeFileSync(join(project.folder, "modelled.mjs"), modelledSystem());
  writeFileSync(join(project.folder, "two-kills.json"), JSON.stringify(plan));
  const check = async (environment: Record<string, string>) => {
    const { code, out } = await project.minos(["ci"], environment);
    return { code, text: out.replaceAll(/\s+/g, " ") };
  };

  const system = "--system ./modelled.mjs --set case=forgets_removals --on local --nodes 1";
  const run = await project.minos(`run ${system} --plan two-kills.json --seed 1`.split(" "));
  expect(run.code, run.out + run.err).toBe(1);
  const added = await project.minos(["ci", "add", "results/latest", "--allow-code", "--budget", "3m"]);
  expect(added.code, added.out + added.err).toBe(0);

  // The regression is a small program, which sends its calls whether or not the model would draw them.
  expect(await check({ MODEL: "slip" })).toEqual({ code: 1, text: expect.stringContaining("bucket-list") });
  expect(await check({ MODEL: "excuse" })).toEqual({
    code: 2,
    text: expect.stringMatching(/ineffective.*a kill loses/),
  });
  expect(await check({ VARIANT: "fixed" })).toEqual({
    code: 0,
    text: expect.stringContaining("answered its program rightly"),
  });
});
