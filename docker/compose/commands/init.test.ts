// For a compose file, `minos init` writes a client and a workflow, names the next steps, and overwrites nothing.
import { execFileSync } from "node:child_process";
import { appendFileSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { parse } from "yaml";
import { folderWith, perform } from "../../../cli/testing/perform.js";
import * as common from "../../../common/index.js";
import { documentOf } from "../../../test/testing/minos.js";
import { composeSetup } from "./init-project.js";

/** The file states its roles, so `init` starts no service. */
const composeFile = "{ services: { db: { image: minos.local/absent } }, x-minos: { nodes: [db] } }";

const fromArchive = `npm install --no-save --ignore-scripts ./minos-suite-${common.packageInfo().version}.tgz`;

function commandsOfWorkflow(cwd: string): readonly string[] {
  const { written } = composeSetup(join(cwd, "compose.yml"), { language: "javascript" }, cwd);
  const workflow = parse(written.get(".github/workflows/minos.yml") ?? "") as {
    jobs: { minos: { steps: { run?: string }[] } };
  };
  return workflow.jobs.minos.steps.flatMap(({ run }) => run ?? []);
}

test.each([
  ["lacks Minos", "{}", ["npm ci", fromArchive]],
  ["has Minos", '{"packages": {"node_modules/minos-suite": {}}}', ["npm ci"]],
])("the workflow installs a project whose lock file %s, and Minos once", (_, lock, commands) => {
  const { cwd } = folderWith({ "compose.yml": composeFile, "package-lock.json": lock });

  expect(commandsOfWorkflow(cwd)).toEqual(commands);
});

test("the workflow makes each file of variables that Git ignores, from its example or from a secret", () => {
  const { cwd } = folderWith({
    "compose.yml": "services: { api: { env_file: [api.env, shared.env, { path: local.env, required: false }] } }",
    ".gitignore": ".env\napi.env\nlocal.env\n",
    ".env": "KEY=tansy",
    ".env.example": "KEY=",
  });
  execFileSync("git", ["init", "--quiet"], { cwd });

  expect(commandsOfWorkflow(cwd)).toEqual([fromArchive, "cp .env.example .env", "printenv TEXT > api.env"]);
});

test.each([
  ["python", ["minos_client.py", "minos.py"], "python3 minos_client.py"],
  ["go", ["minos-client/main.go", "minos-client/go.mod", "minos-client/protocol.go"], "minos-client/client"],
  ["javascript", ["minos-client.mjs", "minos.mjs"], "node minos-client.mjs"],
])(
  "for a compose file and %s, minos.yaml names the test, and the workflow and the printed steps need no options",
  async (language, own, client) => {
    const { cwd, minos } = folderWith({ "my: stack.yml": composeFile });
    const written = documentOf(await minos("init", "--compose", "my: stack.yml", "--language", language, "--json"));
    expect(written["files"]).toEqual([...own, ".github/workflows/minos.yml", ".gitignore", "minos.yaml"]);
    expect(written["next"]).toContain("npx --no-install minos hunt --no-keep-going");
    const read = (file: string): unknown => parse(readFileSync(file, "utf8"));
    expect(read(join(cwd, "minos.yaml"))).toEqual({ compose: "my: stack.yml", client });
    const given = { hunt: "--budget 5m" };
    expect(read(join(cwd, ".github/workflows/minos.yml"))).toMatchObject({
      jobs: {
        minos: { steps: expect.arrayContaining([{ uses: "./node_modules/minos-suite", with: given }]) as unknown },
      },
    });
    expect(read("action.yml")).toMatchObject({ inputs: { compose: {}, client: {}, hunt: {} } });
  },
);

test.each([
  ["a", true, "--nemesis first-depth --seed 1 --budget 5m"],
  ["no", false, "--budget 5m"],
])(
  "for the effects of a project with %s link that can be broken (%s), the workflow hunts with %s",
  (_, canBreak, options) => {
    const { cwd } = folderWith({ "compose.yml": composeFile });

    const { written } = composeSetup(join(cwd, "compose.yml"), { test: "effects" }, cwd, canBreak);

    expect(written.get(".github/workflows/minos.yml")).toContain(`hunt: ${options}\n`);
  },
);

test("in a subfolder of a repository, the workflow goes to the root, and all its paths lead to that folder", async () => {
  const { cwd } = folderWith({ ".git": "", "apps/shop/compose.yml": composeFile });

  const { out } = await perform(["init", "--language", "go"], join(cwd, "apps/shop"));

  expect(out).toContain("wrote    ../../.github/workflows/minos-apps-shop.yml");
  const workflow: unknown = parse(readFileSync(join(cwd, ".github/workflows/minos-apps-shop.yml"), "utf8"));
  expect(workflow).toMatchObject({
    jobs: {
      minos: {
        defaults: { run: { "working-directory": "apps/shop" } },
        steps: [
          {},
          {},
          { run: fromArchive },
          { with: { "go-version-file": "apps/shop/minos-client/go.mod" } },
          {},
          { uses: "./apps/shop/node_modules/minos-suite", with: { "working-directory": "apps/shop" } },
          { with: { path: expect.stringMatching(/^apps\/shop\/results\n!apps\/shop\/results\//) as unknown } },
        ],
      },
    },
  });
});

test("if one file cannot be written, init leaves none, and a second init writes all", async () => {
  const { cwd, minos } = folderWith({ "compose.yml": composeFile, ".github": "a file in the way" });

  expect((await minos("init", "--language", "go")).code).toBe(254);
  expect(readdirSync(cwd).toSorted()).toEqual([".github", "compose.yml"]);

  rmSync(join(cwd, ".github"));
  expect((await minos("init", "--language", "go")).code).toBe(0);
});

test("after an init that was killed, a second one writes the files that are missing", async () => {
  const { cwd, minos } = folderWith({ "compose.yml": composeFile });
  await minos("init", "--test", "store");
  rmSync(join(cwd, "minos.py"));

  const { out } = await minos("init", "--test", "store");

  expect(out.match(/^wrote.*/gm)).toEqual(["wrote    minos.py"]);
});

test("a second init adds the client to minos.yaml, and keeps what the user has written there", async () => {
  const { cwd, minos } = folderWith({ "compose.yml": composeFile });
  await minos("init");
  appendFileSync(join(cwd, "minos.yaml"), "consistency: regular # as our docs say\n");

  await minos("init", "--test", "store");

  expect(readFileSync(join(cwd, "minos.yaml"), "utf8")).toContain(
    "compose: compose.yml\nconsistency: regular # as our docs say\nclient: python3 minos_client.py\n",
  );
});

test("without a terminal, a plain init says that it has written no client, and favours no test or guide", async () => {
  const { out } = await folderWith({ "compose.yml": composeFile }).minos("init");

  expect(out.slice(out.indexOf("client "), out.indexOf("agents "))).toBe(
    [
      "client   No client is written yet. Choose the TEST that fits your system:",
      "           store     a store: each read returns what was written",
      "           effects   each payment, mail or job takes effect once, or at least once",
      "           election  only one instance leads, or holds a lock",
      "           rule      a rule of your own, such as that no seat is sold twice",
      "then     minos init --test TEST --language python --compose compose.yml\n",
    ].join("\n"),
  );
});

test("init keeps another client in minos.yaml, and says so", async () => {
  const own = "compose: compose.yml\nclient: ./mine\n";
  const { cwd, minos } = folderWith({ "compose.yml": composeFile, "minos.yaml": own });

  const { out } = await minos("init", "--test", "store");

  expect(readFileSync(join(cwd, "minos.yaml"), "utf8")).toBe(own);
  expect(out).toContain("kept     the field client of minos.yaml");
});

test("init points to the page for coding agents", async () => {
  const { out } = await folderWith({ "compose.yml": composeFile }).minos("init", "--test", "store");

  expect(out).toContain(`agents   ${resolve("docs/agents.md")}`);
});

test("a project keeps its own .gitignore, and still gets its client", async () => {
  const { cwd, minos } = folderWith({ "compose.yml": composeFile, ".gitignore": "mine" });

  await minos("init", "--test", "store");

  expect(readdirSync(cwd)).toContain("minos_client.py");
  expect(readFileSync(join(cwd, ".gitignore"), "utf8")).toBe("mine");
});

test.each([
  ["effects", "applications.md", "submit"],
  ["election", "applications.md#elections-and-locks", "leads"],
  ["rule", "applications.md#a-rule-of-your-own", "judge"],
])("--test %s writes the matching client, and names its guide", async (subject, guide, clientFunction) => {
  const { cwd, minos } = folderWith({ "compose.yml": composeFile });

  const { out } = await minos("init", "--test", subject);

  expect(readFileSync(join(cwd, "minos_client.py"), "utf8")).toContain(`def ${clientFunction}(`);
  expect(out).toContain(`if stuck ${resolve("docs", guide)}`);
});

test.each([
  [["--test", "effects"], "--test needs --compose"],
  [["--client", "true"], "--client needs --compose"],
  [["--language", "go"], "--language needs --compose"],
  [["--compose", "other.yml", "--language", "go"], "there is no file other.yml"],
  [["--compose", "c.yml", "--language", "go"], "has .github/workflows/minos.yml already; nothing was written"],
])("init %j is refused, and writes nothing", async (args, why) => {
  const { cwd, minos } = folderWith({ "c.yml": "", ".github/workflows/minos.yml": "mine" });
  const ended = await minos("init", ...args);
  expect([ended.code, readdirSync(cwd).toSorted()]).toEqual([254, [".github", "c.yml"]]);
  expect(ended.err).toContain(why);
});

test("on a Mac, a client in Go is built for the Linux of the image", () => {
  const { cwd } = folderWith({ "compose.yml": composeFile });
  const platform = vi.spyOn(process, "platform", "get").mockReturnValue("darwin");
  onTestFinished(() => platform.mockRestore());

  expect(composeSetup(join(cwd, "compose.yml"), { language: "go" }, cwd).steps).toContainEqual(
    expect.stringMatching(/^GOOS=linux go /),
  );
});

test("after docker run, the next steps need no Node.js", () => {
  const { cwd } = folderWith({ "compose.yml": composeFile });
  const isInImage = vi.spyOn(common, "isInstalledInImage").mockReturnValue(true);
  onTestFinished(() => isInImage.mockRestore());

  const programs = composeSetup(join(cwd, "compose.yml"), { language: "python" }, cwd).steps.map(
    (step) => step.split(" ")[0],
  );

  expect(programs).toEqual(["minos", "minos"]);
});
