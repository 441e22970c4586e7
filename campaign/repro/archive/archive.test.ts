// The archive holds what a plan leads to and nothing else, with relative paths and without secrets.
import { symlinkSync, utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { hideCommand } from "../../../cluster/index.js";
import { masked, redacted } from "../../../history/index.js";
import type { Plan } from "../../../run/index.js";
import { archiveOf } from "./archive.js";
import { selectInputs, type InputRequest } from "./inputs.js";
import { forgetSecrets } from "../../../history/testing/forget-secrets.js";
import "../../../extensions/maelstrom/extension.js";

afterEach(forgetSecrets);

function enter(files: Parameters<typeof folderWith>[0], below = "."): string {
  const { cwd } = folderWith(files);
  const before = process.cwd();
  vi.stubEnv("XDG_CACHE_HOME", join(cwd, ".cache"));
  process.chdir(join(cwd, below));
  onTestFinished(() => {
    process.chdir(before);
    vi.unstubAllEnvs();
  });
  return cwd;
}

async function archived(plan: Partial<Plan> | string[], ...included: readonly string[]) {
  const resultFile = join(process.cwd(), "results", "run", "report.html");
  const { entries, ...rest } = await archiveOf({ subject: plan as Plan, resultFile, included });
  return { ...rest, files: Object.fromEntries(entries.map(({ path, content }) => [path, String(content)])) };
}

test("a module brings what it imports and the folder of its server, also from above the working folder", async () => {
  const cwd = enter(
    {
      ".git/HEAD": "",
      "tests/system.mts": 'import "../lib/client.js";\nconst directory = new URL("server", import.meta.url);',
      "tests/server/main.js": "",
      "tests/server/node_modules/large/index.js": "",
      "tests/package.json": "{}",
      "tests/notes.txt": "",
      "lib/client.ts": "",
    },
    "tests",
  );
  const { files, folder } = await archived({ system: join(cwd, "tests/system.mts") });
  expect([folder, Object.keys(files).toSorted().join(" ")]).toEqual([
    "tests",
    "lib/client.ts tests/minos-plan.json tests/package.json tests/server tests/server/main.js tests/system.mts",
  ]);
  expect(JSON.parse(files["tests/minos-plan.json"] ?? "")).toEqual({ system: "./system.mts" });
});

test("a client brings its modules but not its interpreter, and a secret has one stand-in in plan and code", async () => {
  const cwd = enter({ "client.py": 'import os\nfrom wire.codec import send\nsend("teak21teak")', "wire/codec.py": "" });
  const command = `TOKEN=teak21teak ${process.execPath} ${join(cwd, "client.py")}`;
  hideCommand(command);
  const { files, holds } = await archived({ client: masked(command) });
  const [standIn] = /masked\d+x*/.exec(files["client.py"] ?? "") ?? [];
  expect(files["minos-plan.json"]).toContain(`"TOKEN=${standIn} ${process.execPath} ./client.py"`);
  expect(holds).toEqual(["client.py; has stand-ins for TOKEN", "wire/codec.py", "minos-plan.json"]);
});

test("a command without a file is named as missing", async () => {
  enter({});
  expect((await archived({ client: "python3 gone.py" })).leftOut).toEqual([
    "python3 gone.py, because it names no file here",
  ]);
});

test.each([
  ["python3 -m app.client", "app/client.py"],
  ["sh -c 'exec python3 app/client.py'", "app/client.py"],
  [`java -cp 'lib/*:${tmpdir()}' Client`, "Client.java lib lib/gson.jar"],
])("the command %j brings its files, and no folder of the machine", async (client, paths) => {
  enter({ "app/client.py": "# See notes.txt.", "notes.txt": "", "Client.java": "", "lib/gson.jar": "" });
  expect(
    Object.keys((await archived({ client })).files)
      .toSorted()
      .join(" "),
  ).toBe(`${paths} minos-plan.json`);
});

test("the only requirement of a client is no password", async () => {
  const project = { "client.py": "import psycopg", "requirements.txt": "psycopg\n" };
  enter(project);
  expect((await archived({ client: "python3 client.py" })).files).toMatchObject(project);
});

test("a file that has changed since the run is named", async () => {
  enter({ "client.py": "", "results/run/plan.json": "" });
  utimesSync("results/run/plan.json", 0, 1);
  expect((await archived({ client: "python3 client.py" })).holds).toContain("client.py; changed after the run");
});

test("a recorded history is taken also if it is packed, and keeps its values", async () => {
  enter({ "a history.edn.gz": Uint8Array.of(31, 139, 0), "a/notes": "", "order.json": '{"token": 123456}' });
  const { holds } = await archived(["a history.edn.gz", "order.json"]);
  expect(holds).toEqual(["a history.edn.gz; not searched for secrets", "order.json"]);
});

/** The files that a system with these needs gets, and why each other one is left out. All paths are relative. */
function selected(paths: readonly string[], request: Partial<InputRequest> = {}) {
  const { inputs, leftOut } = selectInputs({
    needed: paths.map((path) => ({ path: resolve(path) })),
    writable: [],
    variables: new Map(),
    secretFiles: [],
    projectFolders: [process.cwd()],
    included: [],
    resultFile: resolve("app/results/run/report.html"),
    ...request,
  });
  const files = [...inputs].filter(([, { kind }]) => kind !== "folder");
  return {
    kinds: Object.fromEntries(files.map(([path, { kind }]) => [relative(".", path), kind])),
    leftOut: Object.fromEntries([...leftOut].map(([path, reason]) => [relative(".", path), reason])),
  };
}

test("data, binary keys, hidden files and results stay out", () => {
  const binary = Uint8Array.of(0, 255);
  enter({
    "data/version": "1",
    "data/pages": binary,
    "app/key": binary,
    "app/.netrc": "",
    "app/results/run/plan.json": "",
  });

  expect(selected(["data", "app"], { writable: [resolve("data")] })).toEqual({
    kinds: {},
    leftOut: { data: "it holds data", "app/.netrc": "it is hidden", "app/key": "it is not text, and may be a key" },
  });
});

test("nothing from outside the project is packed, whether a command, a program or a link leads to it", async () => {
  enter({ "shop/client.py": 'open("../read.txt")', "read.txt": "", "named.txt": "", "linked.txt": "" }, "shop");
  symlinkSync("../linked.txt", "link.txt");

  const { files, leftOut } = await archived({ client: "python3 client.py ../named.txt link.txt" });

  expect(Object.keys(files)).toEqual(["client.py", "minos-plan.json"]);
  expect(leftOut).toEqual(
    ["../read.txt", "../named.txt", "link.txt"].map((path) => `${path}, because it is outside the project`),
  );
});

test("a home under version control is no project, and its hidden folders belong to none", () => {
  const home = enter({ ".git/HEAD": "", ".aws/credentials": "", "diary.txt": "", "shop/compose.yml": "" }, "shop");
  vi.stubEnv("HOME", home);

  expect(selected(["../diary.txt"]).kinds).toEqual({});
  expect(selected(["../.aws/credentials"], { projectFolders: [home] }).kinds).toEqual({});
});

test("a file that a program opens is packed, and one that it only mentions is not", async () => {
  const client = '"""Ask for "deploy.py"."""\nopen("schema.sql")\nprint("see notes.txt")';
  enter({ "client.py": client, "deploy.py": "", "schema.sql": "", "notes.txt": "" });

  const { files, leftOut } = await archived({ client: "python3 client.py" });

  expect(Object.keys(files)).toEqual(["client.py", "schema.sql", "minos-plan.json"]);
  expect(leftOut).toEqual(["notes.txt, because client.py only mentions it"]);
});

test("the import of Python's module secrets does not bring a folder of that name", async () => {
  enter({ "client.py": "import secrets", "secrets/login.txt": "" });

  expect((await archived({ client: "python3 client.py" })).files).not.toHaveProperty(["secrets/login.txt"]);
});

test("of a mount of the whole project, only programs and the files that the configuration names are packed", () => {
  const composeFile = "command: serve /src/server.toml --rules /src/rules # not prod.tfvars";
  enter({ "compose.yml": composeFile, "main.go": "", "server.toml": "", "rules/a": "", "prod.tfvars": "" });

  const { kinds, leftOut } = selected(["compose.yml", "."]);

  expect(Object.keys(kinds).toSorted()).toEqual(["compose.yml", "main.go", "rules/a", "server.toml"]);
  expect(leftOut).toEqual({ "prod.tfvars": "nothing shows that the run needs it" });
});

test("a declared secret and a file of variables are recognised on any way to them", () => {
  enter({ "conf/login": "", "conf/db.env": "" });
  symlinkSync("login", "conf/alias");

  const { kinds } = selected(["conf"], { secretFiles: [resolve("conf/login")] });

  expect(kinds).toEqual({ "conf/alias": "secret", "conf/db.env": "variables", "conf/login": "secret" });
});

const withVariables = {
  "run.sh": ". ./app.env; check 'medlarpie'",
  "app.env": "# was nectarine\nexport WORKERS=4\nexport DOOR=medlarpie\nexport FLAVOUR=tamarind\n",
};

test("a file of variables keeps only its harmless values, and the others are replaced and masked everywhere", async () => {
  enter(withVariables);

  const { files, holds } = await archived({ program: "sh run.sh" });

  const [, door] =
    /^export WORKERS=4\nexport DOOR=(masked\w+)\nexport FLAVOUR=masked\w+\n$/.exec(files["app.env"] ?? "") ?? [];
  expect(files["run.sh"]).toBe(`. ./app.env; check '${door}'`);
  expect(holds).toContain("app.env; has stand-ins for DOOR, FLAVOUR");
  expect(redacted("opened with medlarpie")).toBe("opened with ***");
});

test("a log loses the unusual words of a packed file, the arguments of a command, and the variables that a client reads", async () => {
  enter({ "db.conf": "seat = madeup_seat_7\nelection timeout", "client.py": 'os.environ["VISITOR"]' });
  vi.stubEnv("VISITOR", "marigold");

  await archived({ client: "python3 client.py db.conf primrose" });

  expect(redacted("election: madeup_seat_7 marigold primrose")).toBe("election: *** *** ***");
});

test("--include packs a file from outside, keeps the value of a variable, and offers only these for quoting", async () => {
  enter({ "shop/run.sh": ". ./app.env", "shop/app.env": "SPICE=sumac\nHERB=lovage", "tuning.conf": "a = 1" }, "shop");

  const { files, named } = await archived({ program: "sh run.sh" }, "../tuning.conf", "SPICE");

  expect(files["shop/app.env"]).toMatch(/^SPICE=sumac\nHERB=masked\w+\n$/);
  expect(named).toMatchObject({ files: [{ path: "tuning.conf" }], variables: [{ name: "SPICE", value: "sumac" }] });
});

test("an included key is packed as it is, while included configuration keeps its stand-ins", async () => {
  const key = `-----BEGIN PRIVATE KEY-----\n${"MadeUp40".repeat(4)}\n-----END PRIVATE KEY-----\n`;
  enter({ "tls.key": key, "db.conf": "port = 1\npassword = madeup41" });

  const { files } = await archived({ client: "true" }, "tls.key", "db.conf");

  expect(files["tls.key"]).toBe(key);
  expect(files["db.conf"]).not.toContain("madeup41");
});

test("--include refuses a name that is neither a file nor a variable", async () => {
  enter({});

  await expect(archived({ client: "true" }, "NO_SUCH_NAME")).rejects.toThrow(
    "--include NO_SUCH_NAME: there is no such",
  );
});

test("a password that a packed file spells out is masked in a log also if it is encoded", async () => {
  enter({ "db.conf": "port = 1\npassword = sunflower\n" });

  await archived({ client: "serve db.conf" });

  expect(redacted(`login ${btoa("sunflower")} robin/sunflower`)).toBe("login *** robin/***");
});
