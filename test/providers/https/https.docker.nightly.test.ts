// The libraries of Python, Go and Java trust the run's authority without being told, and accept Minos' default answers.
import { execFile } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos, temporaryFolder } from "../../testing/minos.js";

const execute = promisify(execFile);
const preparations = [
  "python3 -m pip install --no-compile --python-version 3.15 --only-binary :all: --target packages -r requirements.txt",
  "CGO_ENABLED=0 go build caller.go",
  "javac Caller.java",
  "jlink --add-modules java.base --output jre",
];
const accepted = {
  python: ["stripe", "slack", "boto3", "httpx", "requests", "urllib", "starttls", "smtps"],
  go: ["go"],
  java: ["java"],
};

await describeWithCompose("providers over TLS", () => {
  test("unchanged libraries reach Minos at their built-in addresses", { timeout: 900_000 }, async () => {
    const cwd = temporaryFolder();
    cpSync(import.meta.dirname, cwd, { recursive: true });
    for (const command of preparations) await execute("sh", ["-c", command], { cwd });
    await execute("bash", ["examples/compose/build-images.sh"]);

    const client = `python3 ${resolve("test/providers/client.py")} exactly-once`;
    const plan = lenientPlan({ nemesis: "none", time_limit_ms: 1_000, concurrency: 1, keys: 1 });
    const environment = { NODE_IMAGE: await nodeImage(), MAILER: resolve("test/mailer") };
    const args = ["run", "--compose", "compose.yaml", "--client", client, ...plan];
    const { code, out, err } = await minos(args, { cwd, environment });

    expect(code, out + err).toBe(0);
    for (const [service, names] of Object.entries(accepted)) {
      const log = readFileSync(join(cwd, "results/latest/services", service, "log.txt"), "utf8");
      expect(log.match(/(?<=accepted: )\w+/g)).toEqual(names);
    }
  });
});
