// A results folder holds no secret at any moment.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { useOwnRegistry } from "../../cluster/local/testing/own-registry.js";
import { uploadedSecretsOf } from "./artifact.js";
import { onLocalNode, projectOf } from "./project.js";

test("a run that is killed leaves no password in its log, or in a report that is built later", async () => {
  useOwnRegistry();
  const project = projectOf("local");
  const read = (path: string): string => readFileSync(join(project.folder, "results/latest", path), "utf8");
  const environment = { DB_PASSWORD: "madeup-env-wren", VARIANT: "madeup-env-wren" };

  const run = project.start(onLocalNode("run", "prints_password", "--nemesis none --time-limit 20s"), environment);
  await expect.poll(() => read("nodes/n1/log.txt")).toContain("logging in as");
  await expect.poll(() => read("history.jsonl")).toContain('"ok"');
  run.child.kill("SIGKILL");
  await run.ended;
  await project.minos(["report", "results/latest"]);

  expect(read("report.html")).toContain("Unknown");
  expect(uploadedSecretsOf(project.folder)).toEqual([]);
});
