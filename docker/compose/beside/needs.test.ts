// Shows that the image gets the paths that a test needs and no others, and that Python counts only where it is needed.
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { isWithin, UsageError } from "../../../common/index.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { emptyHomeBeside, mountsFor, needsOf, type ComposeTest } from "./needs.js";

/** Writes project/compose.yaml, with some folders beside the project. */
function projectWith(content: object) {
  const root = temporaryFolder();
  for (const name of ["project/app", "api", "certs", "data", "private"])
    mkdirSync(join(root, name), { recursive: true });
  const file = join(root, "project/compose.yaml");
  writeFileSync(file, JSON.stringify(content));
  return { root, files: [file] };
}

function writeEmpty(root: string, ...files: readonly string[]): void {
  for (const file of files) {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), "");
  }
}

/** Lists the mounts of a test below `root`, in alphabetical order. */
async function mountsBelow(root: string, composeTest: ComposeTest): Promise<readonly string[]> {
  const { paths } = await needsOf([composeTest]);
  const mounts = mountsFor(paths).filter(({ path }) => isWithin(path, root));
  return mounts.map(({ path, isWritable }) => `${relative(root, path)} ${isWritable ? "rw" : "ro"}`).toSorted();
}

afterEach(() => void vi.unstubAllEnvs());

test("what a compose file names outside the project is mounted only for reading, and its neighbours not at all", async () => {
  const volumes = [
    "${CERTS:-./app}:/certs:ro",
    { type: "bind", source: "../data", target: "/data" },
    "/tmp",
    "/proc:/host",
  ];
  const { root, files } = projectWith({
    services: { api: { build: { context: "../api" }, volumes }, app: { build: "app" } },
  });

  const { paths } = await needsOf([{ files, settings: { CERTS: "../certs" } }]);
  const mounts = mountsFor([...paths, { path: join(root, "project"), isWritable: true }]);

  expect(mounts.map(({ path, isWritable }) => `${relative(root, path)} ${isWritable ? "rw" : "ro"}`)).toEqual([
    "api ro",
    "data ro",
    "certs ro",
    "project rw",
  ]);
});

test("a project stays writable inside a build context that is only read", () => {
  const { root } = projectWith({});
  const wanted = [
    { path: root, isWritable: false },
    { path: join(root, "project"), isWritable: true },
  ];

  expect(mountsFor(wanted)).toEqual(wanted);
});

test("the root folder is refused as a working folder", () => {
  expect(() => mountsFor([{ path: "/", isWritable: true }])).toThrow(UsageError);
});

test("a machine needs Python only for a client that has no service", async () => {
  const client = "python3 client.py";

  const onMachine = await needsOf([{ ...projectWith({}), client }]);
  const inService = await needsOf([{ ...projectWith({ "x-minos": { client: "tests" } }), client }]);

  expect(onMachine.programs).toContain("python3");
  expect(inService.programs).not.toContain("python3");
});

test("a bind source and .env are mounted where their links lead", async () => {
  const { root, files } = projectWith({ services: { db: { volumes: ["./seed/sql:/sql"] } } });
  writeEmpty(root, "data/sql/schema.sql", "private/env");
  symlinkSync("../../data", join(root, "project/app/data"));
  symlinkSync("app/data", join(root, "project/seed"));
  symlinkSync(join(root, "private/env"), join(root, "project/.env"));

  expect(await mountsBelow(root, { files })).toEqual(["data/sql ro", "private/env ro", "project ro"]);
});

test("a results folder behind a link is writable at its target", () => {
  const { root } = projectWith({});
  const writable = (path: string) => ({ path: join(root, path), isWritable: true });
  symlinkSync("../data", join(root, "project/store"));

  expect(mountsFor(["project", "project/store"].map(writable))).toEqual(["data", "project"].map(writable));
});

test.each([
  ["a script brings its folder", "python3 ~/api/c.py", ["api ro"]],
  ["a script in the home comes alone", "python3 ~/c.py", ["c.py ro"]],
  ["a file of data comes alone", "check --ca $HOME/certs/ca.pem", ["certs/ca.pem ro"]],
  ["a search path brings its folders", "PYTHONPATH=~/api:$HOME/data python3 -m c", ["api ro", "data ro"]],
  ["JavaScript brings the packages above it", "node ~/project/c.mjs", ["node_modules ro"]],
])("in a client's command, %s", async (_claim, client, mounts) => {
  const { root, files } = projectWith({});
  writeEmpty(root, "api/c.py", "c.py", "certs/ca.pem", "project/c.mjs", "node_modules/pg/index.js");
  vi.stubEnv("HOME", root);

  expect(await mountsBelow(root, { files, client })).toEqual([...mounts, "project ro"]);
});

test("a module brings its folder, which is writable only for the bundle of TypeScript", async () => {
  const { root, files } = projectWith({ "x-minos": { client: "tests" } });
  const modules = ["api/w.mjs", "data/w.mts"];
  writeEmpty(root, ...modules);

  const mounts = await mountsBelow(root, { files, loadedFiles: modules.map((file) => join(root, file)) });

  expect(mounts).toEqual(["api ro", "data rw", "project ro"]);
});

test("an output file does not make the whole home writable", () => {
  const home = temporaryFolder();
  vi.stubEnv("HOME", home);

  expect(() => mountsFor([{ path: home, isWritable: true }])).toThrow(UsageError);
});

test("the container gets an empty home, unless that would hide a mount", () => {
  vi.stubEnv("HOME", "/Users/ada");

  expect(emptyHomeBeside([{ path: "/Users/ada/shop", isWritable: true }])).toBe("/Users/ada");
  expect(emptyHomeBeside([{ path: "/Users/ada", isWritable: true }])).toBeNull();
});
