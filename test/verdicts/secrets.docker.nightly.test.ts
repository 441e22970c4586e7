// What a job uploads holds no secret of a compose project, and the commands that Minos prints still work.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { payloadOf } from "../../reports/testing/payload-of.js";
import { uploadedSecretsOf } from "./artifact.js";
import { projectOf, type Project } from "./project.js";

const calm = ["--nemesis", "none", "--rate", "10", "--concurrency", "1"];
const shopIn = (folder: string) => [
  "--compose",
  `${folder}/compose.yml`,
  "--client",
  `cd ${folder} && python3 -B shop.py`,
];
const read = ({ folder }: Project, path: string): string => readFileSync(join(folder, "results", path), "utf8");

await describeWithCompose("the results of a compose project", () => {
  beforeAll(() => void execFileSync("bash", ["examples/compose/build-images.sh"]));

  test("the log of a job, the path of a call and a printed file of settings lose their secrets", async () => {
    const project = projectOf("local");

    const { code, out, err } = await project.minos(["run", ...shopIn("secrets"), ...calm, "--time-limit", "3s"]);

    expect(code, out + err).toBe(1);
    expect(uploadedSecretsOf(project.folder)).toEqual([]);
    expect(out + err).not.toContain("madeup");
    expect(read(project, "latest/services/migrate/log.txt")).toContain("migrating *");
    expect(read(project, "latest/history.jsonl")).toContain("/bot***/send");
    expect(read(project, "latest/nodes/app/log.txt")).toContain("'smtp_host': 'mail'");
  });

  test("a node that prints seventeen secrets and crashes gives none of them away", async () => {
    const project = projectOf("local");
    const args = ["run", ...shopIn("many-secrets"), ...calm, "--time-limit", "14s"];

    const { out, err } = await project.minos(args, { FROM_SHELL: "madeup-shell-koala" });

    expect(project.verdict().summary).toContain("cannot log in with ***");
    expect(project.verdict().violations[0]?.class).toBe("crash");
    expect(uploadedSecretsOf(project.folder)).toEqual([]);
    expect(out + err).not.toContain("madeup");
  });

  test("the command that repeats a run keeps a setting that names a script", async () => {
    const project = projectOf("outbox");
    const system = ["--compose", "compose.yaml", "--client", "python3 client.py", "--set", "WORKER=c1-gives-up"];

    const { out } = await project.minos(["run", ...system, ...calm, "--time-limit", "2s"]);

    expect(out).not.toContain("masked-");
    expect(payloadOf(read(project, "latest/report.html")).payload.rerun).toContain("WORKER=c1-gives-up");
  });

  test("a hunt whose migration fails keeps the migration's last words, without their secrets", async () => {
    const project = projectOf("leaks");
    const args = ["hunt", "--compose", "compose.yaml", "--client", "python3 client.py", "--runs", "1"];

    const { out, err } = await project.minos([...args, "--junit", "results/junit.xml"]);

    // "bWFkZXVw" is "madeup" in Base64.
    expect(uploadedSecretsOf(project.folder, /(?:madeup|bWFkZXVw)[\w-]*/g)).toEqual([]);
    expect(out + err).not.toMatch(/madeup|bWFkZXVw/);
    expect(read(project, "hunts/latest/summary.json")).toContain("the vault has refused");
  });
});
