// A maintainer gets only the Markdown and the archive, follows the text in an empty folder, and sees the violation.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { beforeAll, expect, test } from "vitest";
import { npmEnvironment } from "../testing/environment.js";
import { minos, temporaryFolder } from "../testing/minos.js";
import { buildJarImage, jarFile } from "./jar.js";

beforeAll(buildJarImage, 600_000);

// The node starts only if the configuration, its variable and its URL agree on the password.
const start =
  '. /etc/db.conf && [ "$$admin_password" = "$$PW" ] && [ "$$URL" = "db://app:$$PW@db" ] && exec /bin/$VARIANT /data :7001';
const project = {
  "compose.yaml": `services:
  db:
    image: minos.local/jar
    command: [/bin/sh, -c, '${start}']
    volumes: [data:/data, ./conf/db.conf:/etc/db.conf]
volumes: { data }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 5s, boot_timeout: 10s }`,
  "compose.override.yaml": "services: { db: { environment: { PW: $DB_PW, URL: 'db://app:${DB_PW}@db' } } }",
  ".env": "DB_PW=walnut22x\nBILLING_HOST=Yew23.example\n",
  "conf/db.conf": "admin_password=walnut22x\n",
};

test("the commands in the Markdown repeat a lost write from the archive, which holds no secret", async () => {
  const cwd = temporaryFolder();
  const empty = temporaryFolder();
  mkdirSync(join(cwd, "conf"));
  for (const [name, text] of Object.entries(project)) writeFileSync(join(cwd, name), text);
  copyFileSync(jarFile("compose/client.py"), join(cwd, "client.py"));
  const options = { cwd, environment: { VARIANT: "no-sync" } };
  const run = ["run", "--compose", "compose.yaml", "--client", "python3 client.py", "--nemesis", "power-cut"];
  expect((await minos([...run, "--workload", "read-write", "--time-limit", "10s", "--seed", "1"], options)).code).toBe(
    1,
  );
  const { out } = await minos(["report", "--issue", "--json"], options);
  const { issue } = JSON.parse(out) as { issue: Record<"markdown" | "archive", string> };
  const text = readFileSync(issue.markdown, "utf8");
  expect(text).toMatch(/^# .*: lost write .*\n[^]*power-cut: Kills the target[^]*images: minos.local\/jar/);
  expect(text).toContain("Docker with Compose");
  expect(text).not.toMatch(/## Configuration|python3 client.py/);
  expect(text + gunzipSync(readFileSync(issue.archive)).toString("latin1")).not.toMatch(/walnut22x|Yew23/);

  copyFileSync(issue.archive, join(empty, "report.tar.gz"));
  const commands = text.split("## How to repeat it")[1]?.match(/(?<=^ {4}).*/gm) ?? [];
  const { status, stdout, stderr } = spawnSync("sh", ["-ec", commands.join("\n")], {
    cwd: empty,
    env: npmEnvironment,
    encoding: "utf8",
  });
  expect([status, stdout], stderr).toEqual([1, expect.stringContaining("lost write")]);
}, 300_000);
