// Each application of this folder has a real library inside its service. The faults of the connections between services
// find the library's mistake, and find nothing with the remedy. bench/CLIENT-LIBRARIES.md has the results of whole hunts.
import { execFile } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { npmEnvironment } from "../testing/environment.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const execute = promisify(execFile);
const goBuild = "CGO_ENABLED=0 go build -o ledger .";
const npmInstall = "npm install --ignore-scripts --no-audit";

/** Builds a copy of the application, and returns a function that runs it under one long fault of its connections. */
async function buildApplication(application: string, build: string, kind: string) {
  const folder = temporaryFolder();
  cpSync("test/applications", folder, { recursive: true });
  const cwd = join(folder, application);
  await execute("sh", ["-c", build], { cwd, env: npmEnvironment });

  const environment = { IMAGE_PREFIX: "minos.local/stand-in/", NODE_IMAGE: await nodeImage() };
  const fault = { kind, of: "services", target: { by: "name", nodes: ["db"] }, at_ms: 2_000, for_ms: 20_000 };
  const plan = lenientPlan({ faults: [fault], time_limit_ms: 23_000 });
  const args = ["run", "--compose", "compose.yaml", "--client", "python3 ../client.py", ...plan];
  return (remedy: "on" | "off") => minos([...args, "--set", `REMEDY=${remedy}`], { cwd, environment });
}

await describeWithCompose("libraries inside a service", () => {
  beforeAll(async () => {
    await execute("bash", ["examples/compose/build-images.sh"]);
  });

  test.each([
    ["lib/pq applies a statement twice", "lib-pq", goBuild, "lost-answers", "duplicate effect"],
    ["Knex commits half of a transaction", "knex", npmInstall, "silent-connections", "wrong total"],
    ["Sequelize runs a hook without a commit", "sequelize", npmInstall, "closed-connections", "duplicate effect"],
  ])("%s, unless it has the remedy", async (_, application, build, kind, violation) => {
    const runWithRemedy = await buildApplication(application, build, kind);

    const wrong = await runWithRemedy("off");
    expect(wrong.code, wrong.out + wrong.err).toBe(1);
    expect(wrong.out).toContain(violation);

    const remedied = await runWithRemedy("on");
    expect(remedied.code, remedied.out + remedied.err).toBe(0);
  });
});
