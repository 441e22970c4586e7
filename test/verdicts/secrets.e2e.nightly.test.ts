// Local nodes and clients give no secret away, and masks change neither verdicts nor commands. Go and a JDK are needed.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { findProgram } from "../../cluster/index.js";
import { uploadedSecretsOf } from "./artifact.js";
import { onLocalNode, projectOf } from "./project.js";

const calm = [
  "--nemesis",
  "none",
  "--rate",
  "10",
  "--concurrency",
  "1",
  "--time-limit",
  "4s",
  "--recovery-bound",
  "5s",
];

test("a hunt's command for shrinking works although its folder is named like a password", async () => {
  const project = projectOf("local");
  const options = "--runs 1 --speed 1 --time-limit 7s --nemesis restarts --results box-office-2a7f";

  const { out } = await project.minos(onLocalNode("hunt", "tickets", options), { DB_PASSWORD: "box-office-2a7f" });

  const [command = "", folder = ""] = /minos shrink (\S+)/.exec(out) ?? [];
  expect(existsSync(resolve(project.folder, folder, "plan.json")), out).toBe(true);
  expect(readFileSync(join(project.folder, "box-office-2a7f/hunts/latest/summary.html"), "utf8")).toContain(command);
});

test.skipIf(findProgram("go") === null)(
  "a node in Go is seen to crash although the words of its panic are masked",
  async () => {
    const project = projectOf("leaks");
    execFileSync("go", ["build", "-o", "node", "node.go"], { cwd: project.folder });
    const system = ["--system", "./system.mjs", "--client", "python3 client.py", "--on", "local", "--nodes", "1"];

    const { code, out, err } = await project.minos(["run", ...system, ...calm]);

    expect(code, out + err).toBe(1);
    expect(project.verdict().violations[0]?.class).toBe("crash");
    expect(readFileSync(join(project.folder, "results/latest/nodes/n1/log.txt"), "utf8")).not.toContain("panic");
    expect(uploadedSecretsOf(project.folder)).toEqual([]);
    expect(out + err).not.toContain("madeup");
  },
);

test.skipIf(findProgram("javac") === null)(
  "a client in Java gives away no secret of its properties in its errors",
  async () => {
    const project = projectOf("leaks");
    execFileSync("javac", ["Client.java"], { cwd: project.folder });

    const { out, err } = await project.minos([
      "run",
      "--client",
      "java Client",
      ...calm,
      "--junit",
      "results/junit.xml",
    ]);

    expect(out, err).toContain("no login with");
    expect(uploadedSecretsOf(project.folder)).toEqual([]);
    expect(out + err).not.toContain("madeup");
  },
);
