// A bug report publishes only what is allowed. Each test runs a store that loses writes in a project full of made-up
// secrets, writes the bug report, and searches all that a user would send.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { payloadOf } from "../../reports/testing/payload-of.js";
import { documentOf, minos, temporaryFolder } from "../testing/minos.js";
import { callerEnvironment, runOptions, secrets, writeProject } from "./secrets/forty-secrets.js";
import { buildPythonImage, smallStoreFile } from "./small-stores.js";
import { entriesBelow } from "../../common/index.js";

const shortRun = ["--nemesis", "none", "--time-limit", "3s", "--rate", "100", "--seed", "1"];
const read = (path: string): string => readFileSync(path, "utf8");

interface Caller {
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** The HTML report with its data unpacked. */
const pageIn = (runFolder: string): string => {
  const html = read(join(runFolder, "report.html"));
  return html.replace(/id="minos-data">[^<]*/, "") + JSON.stringify(payloadOf(html).payload);
};

/** Writes the bug report of the latest run, and unpacks its archive in an empty folder. */
async function bugReport(caller: Caller, ...options: readonly string[]) {
  const document = documentOf(await minos(["report", "--issue", "--json", ...options], caller));
  const issue = document["issue"] as { markdown: string; archive: string; holds: string[]; left_out: string[] };

  const unpacked = temporaryFolder();
  execFileSync("tar", ["-xzf", issue.archive, "-C", unpacked, "--exclude=minos-suite-*.tgz"]);
  const entries = entriesBelow(unpacked).filter((entry) => entry.isFile());
  const paths = entries.map((entry) => join(entry.parentPath, entry.name));
  const files = Object.fromEntries(paths.map((path) => [relative(unpacked, path), read(path)]));

  const runFolder = dirname(issue.markdown);
  const log = read(join(runFolder, "nodes/db/log.txt"));
  return { ...issue, text: read(issue.markdown), page: pageIn(runFolder), log, files, unpacked };
}

/** Runs the plan of an unpacked archive, without the variables and the cache of the first run. */
function repeatIn(cwd: string) {
  const environment = { XDG_CACHE_HOME: temporaryFolder() };
  return minos(["run", "--allow-code", "--plan", "minos-plan.json"], { cwd, environment });
}

/** The places of the secrets that a text gives away. */
function secretsIn(text: string): readonly string[] {
  const inBase64 = Buffer.from(`user:${secrets["an env_file, logged in base64"]}`).toString("base64");
  const decoded = text.replaceAll(inBase64, secrets["an env_file, logged in base64"]);
  return Object.entries(secrets).flatMap(([place, marker]) => (decoded.includes(marker) ? place : []));
}

await describeWithCompose("the bug report of a compose project", () => {
  beforeAll(buildPythonImage);

  test("a file of secrets: and the values of an env_file get stand-ins, with which the run is repeated", async () => {
    const checkout = temporaryFolder();
    cpSync(smallStoreFile("."), checkout, { recursive: true });
    mkdirSync(join(checkout, ".git"));
    const caller = { cwd: join(checkout, "secrets/declared"), environment: {} };
    const system = ["--compose", "compose.yml", "--client", "python3 ../../client.py"];
    expect((await minos(["run", ...system, ...shortRun], caller)).code).toBe(1);

    const { text, page, files, unpacked } = await bugReport(caller);

    expect([text, page, ...Object.values(files)].join()).not.toMatch(/MADEUP\d/);
    expect(files["secrets/declared/secrets/login.txt"]).toMatch(/^admin\nMasked_\w+\n$/);
    expect((await repeatIn(join(unpacked, "secrets/declared"))).code).toBe(1);
  });

  test("none of forty secrets is in the Markdown, the page or the log, and the archive names those that it holds", async () => {
    const programs = {
      forgets: read(smallStoreFile("forgets.py")),
      store: read(smallStoreFile("store.py")),
      client: read(smallStoreFile("client.py")),
    };
    const cwd = writeProject(temporaryFolder(), programs);
    const caller = { cwd, environment: { ...callerEnvironment, XDG_CACHE_HOME: temporaryFolder() } };
    const run = await minos(["run", ...runOptions, ...shortRun], caller);
    expect(run.code, run.out + run.err).toBe(1);
    expect.soft(secretsIn(pageIn(join(cwd, "results/latest")))).toEqual([]);

    const { text, page, log, files, holds, left_out: leftOut } = await bugReport(caller);

    expect(Object.keys(secrets)).toHaveLength(40);
    expect.soft(text).toMatch(/WORKERS is 4\n[^]*sent /);
    expect.soft(secretsIn(text + page + log)).toEqual([]);
    const packedSecrets = Object.entries(files).flatMap(([path, content]) =>
      secretsIn(content).map((place) => `${path}: ${place}`),
    );
    expect
      .soft(packedSecrets.toSorted())
      .toEqual([
        "client.py: a constant of the client",
        "compose.yml: a build argument",
        "compose.yml: a comment in the compose file",
        "compose.yml: a config with inline content",
        "compose.yml: a healthcheck",
        "compose.yml: a label",
        "compose.yml: a webhook in environment",
        "compose.yml: environment as a list, under an innocent name",
        "compose.yml: the default of an interpolation",
        "conf/kubeconfig: a mounted kubeconfig",
        "image/Dockerfile: a Dockerfile",
      ]);
    expect.soft(holds.map((line) => line.split(";")[0])).toEqual(expect.arrayContaining(Object.keys(files)));
    expect
      .soft(leftOut.toSorted())
      .toEqual([
        "../home/shared.env, because it is outside the project",
        "conf/.pgpass, because it is hidden",
        "conf/netrc, because it is outside the project",
      ]);

    // Compose refuses a project that lacks an env_file, so the user has to allow that one.
    const complete = await bugReport(caller, "--include", "../home/shared.env", "--include", "DOOR");
    expect.soft(secretsIn(complete.text)).toEqual(["a short word in an env_file"]);
    const repeated = await repeatIn(join(complete.unpacked, "project"));
    expect(repeated.code, repeated.out + repeated.err).toBe(1);
    expect(repeated.out).toMatch(/lost write|stale read/);
  });
});
