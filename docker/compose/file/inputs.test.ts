// A project's files are found by what the compose files and the Dockerfiles declare. All secrets are made up.
import { join, relative } from "node:path";
import { afterEach, expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { masked, redacted } from "../../../history/index.js";
import { buildInputsOf } from "./build-inputs.js";
import { learnSecretsOf } from "./inputs.js";
import type { Project } from "./project.js";
import { referencedFilesOf } from "./referenced-files.js";
import { hideVariables } from "./secrets.js";
import { forgetSecrets } from "../../../history/testing/forget-secrets.js";

afterEach(forgetSecrets);

test("included files, extended services and anchors lead to their files of variables and secrets", () => {
  const { cwd } = folderWith({
    "compose.yml": `include: [sub/more.yml]
x-common: &common { env_file: "\${STAGE}.vars" }
services:
  db: { <<: *common, ports: !reset [], extends: { file: base/base.yml, service: base } }
  backup: { profiles: [backup], env_file: [{ path: backup.vars }] }`,
    "sub/more.yml": "secrets: { login: { file: login.txt } }",
    "base/base.yml": "services: { base: { env_file: [base.vars] } }",
  });

  const found = referencedFilesOf([join(cwd, "compose.yml")], { STAGE: "ci" }, () => false);

  const inProject = (path: string): string => relative(cwd, path);
  expect([...found.definitions].map(inProject)).toEqual(["compose.yml", "sub/more.yml", "base/base.yml"]);
  expect([...found.secretFiles].map(inProject)).toEqual(["sub/login.txt"]);
  expect(Object.fromEntries([...found.envFiles].map(([path, isNeeded]) => [inProject(path), isNeeded]))).toEqual({
    "sub/.env": true,
    "ci.vars": true,
    "base/base.vars": true,
    "backup.vars": false,
  });
});

test("a step of pre_start leads to its own mounts and files of variables", () => {
  const { cwd } = folderWith({
    "compose.yml": `services: { web: { pre_start: [{ volumes: ["../seed:/seed"], env_file: admin.vars }] } }`,
  });

  const { sources, envFiles } = referencedFilesOf([join(cwd, "compose.yml")], {}, () => false);

  expect([...sources, ...envFiles.keys()].map((path) => relative(cwd, path))).toEqual(["../seed", "admin.vars"]);
});

test("a build reads what its Dockerfile copies, except what .dockerignore lists", () => {
  const { cwd } = folderWith({
    Dockerfile:
      'FROM a\n# COPY notes.txt /\nCOPY --chown=1 go.* \\\n  /src/\nADD ["conf", "/conf"]\nCOPY --from=b notes.txt /',
    ".dockerignore": "**/*.pem\n!conf/ca.pem\n",
    "go.mod": "",
    "conf/ca.pem": "",
    "notes.txt": "",
  });

  const inputs = buildInputsOf({ context: cwd });

  expect(inputs.map(({ path }) => relative(cwd, path))).toEqual(["Dockerfile", ".dockerignore", "go.mod", "conf"]);
  const isIgnored = (path: string) => inputs.at(-1)?.isIgnored?.(join(cwd, path));
  expect(["conf/key.pem", "conf/ca.pem", "conf/db.toml"].map(isIgnored)).toEqual([true, false, false]);
});

test("a run masks declared secrets and the values of an env_file in its logs, but only keys in its plan", () => {
  const { cwd } = folderWith({ "compose.yml": "CLUSTER: samphire", login: "robinia\nmadeup7x7q\n" });
  const services = { db: { environment: { CLUSTER: "samphire", FROM_ENV_FILE: "bergamot" } } };
  const line = "samphire bergamot robinia madeup7x7q";

  hideVariables(
    [join(cwd, "compose.yml")],
    { name: "shop", services, secrets: { login: { file: join(cwd, "login") } } },
    {},
  );

  expect(redacted(line)).toBe("samphire *** *** ***");
  expect(masked(line)).toBe("samphire bergamot robinia ***");
});

test("a host that Minos plays stays readable, although a variable holds it", () => {
  const { cwd } = folderWith({ "compose.yml": "# smtp.played.example smtp.other.example" });
  const environment = { SMTP_HOST: "smtp.played.example", BACKUP_HOST: "smtp.other.example" };
  const project = {
    files: [join(cwd, "compose.yml")],
    model: { name: "shop", services: { mailer: { environment } } },
    copies: {},
    roles: { outside: { played: [{ hostname: environment.SMTP_HOST }] } },
  };

  learnSecretsOf(project as unknown as Project, {});

  expect(redacted("smtp.played.example and smtp.other.example")).toBe("smtp.played.example and ***");
});
