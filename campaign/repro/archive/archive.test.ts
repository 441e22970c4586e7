// The archive holds what a plan leads to and nothing else, with relative paths and without secrets.
import { utimesSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { hideCommand } from "../../../cluster/index.js";
import { masked } from "../../../history/index.js";
import type { Plan } from "../../../run/index.js";
import { archiveOf } from "./archive.js";
import { readInputs } from "./inputs.js";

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

async function archived(plan: Partial<Plan> | string[]) {
  const { entries, ...rest } = await archiveOf(plan as Plan, join(process.cwd(), "store", "run", "report.html"));
  return { ...rest, files: Object.fromEntries(entries.map(({ path, content }) => [path, String(content)])) };
}

test("a module brings what it imports and the folder of its server, also from above the working folder", async () => {
  const cwd = enter(
    {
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
  const { files, lines } = await archived({ client: masked(command) });
  const [standIn] = /Masked_\d+/.exec(files["client.py"] ?? "") ?? [];
  expect(files["minos-plan.json"]).toContain(`"TOKEN=${standIn} ${process.execPath} ./client.py"`);
  expect(lines).toEqual(["client.py; has stand-ins for TOKEN", "wire/codec.py", "minos-plan.json"]);
});

test("a command without a file is named as missing", async () => {
  enter({});
  expect((await archived({ client: "python3 gone.py" })).lines.at(-1)).toMatch(/^python3 gone.py; left out/);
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
  enter({ "client.py": "", "store/run/plan.json": "" });
  utimesSync("store/run/plan.json", 0, 1);
  expect((await archived({ client: "python3 client.py" })).lines).toContain("client.py; changed after the run");
});

test("a recorded history is taken also if it is packed, and keeps its values", async () => {
  enter({ "a history.edn.gz": Uint8Array.of(31, 139, 0), "a/notes": "", "order.json": '{"token": 123456}' });
  const { lines } = await archived(["a history.edn.gz", "order.json"]);
  expect(lines).toEqual(["a history.edn.gz; not searched for secrets", "order.json"]);
});

test("data, binary keys, hidden files and results stay out", () => {
  const binary = Uint8Array.of(0, 255);
  const cwd = enter({
    "data/version": "1",
    "data/pages": binary,
    "app/key": binary,
    "app/.netrc": "",
    "app/store/run/plan.json": "",
  });
  const data = join(cwd, "data");
  const app = join(cwd, "app");
  const inputs = readInputs([data, app], [data], join(app, "store/run/report.html"));
  expect([...inputs].map(([path, { leftOut }]) => [path, leftOut])).toEqual([
    [data, "it holds data"],
    [app, undefined],
    [join(app, "key"), "it is not text, and may be a key"],
  ]);
});
