// Shows that a version is installed completely or not at all. The toy server is a file that holds its version, and a
// shell script installs it.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { namesIn } from "../../../cluster/index.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { entry as redis } from "../../redis/index.js";
import type { CatalogueEntry } from "../entry.js";
import { installedReleases, versionsFolder } from "../releases.js";
import { installRelease, type InstallOptions } from "./install.js";
import type { Tool } from "./installer.js";

const toyInstalledBy = (script: string, tools: readonly Tool[] = []): CatalogueEntry => ({
  ...redis,
  name: "toy",
  server: {
    file: "toy-server",
    versionOf: (path) => readFile(path, "utf8"),
    debianPackages: [],
    pinnedVersion: "4.0.1",
    installer: {
      source: "the shop",
      oldestVersion: "1.2",
      tools,
      async install({ run }) {
        await run({ activity: "fetching", program: "sh", args: ["-c", script] });
        return "server";
      },
    },
  },
});

const writeServer = "printf 1.2.3 >server";
const toy = toyInstalledBy(writeServer);
const quiet: InstallOptions = {
  signal: new AbortController().signal,
  onStep: () => undefined,
  onOutput: () => undefined,
};
const inVersionFolder = (name = ""): string => join(versionsFolder(toy), "1.2.3", name);

beforeEach(() => {
  vi.stubEnv("MINOS_SYSTEMS", temporaryFolder());
  return () => void vi.unstubAllEnvs();
});

test("runs find an installed version", async () => {
  const release = { version: "1.2.3", path: inVersionFolder("toy-server") };

  expect(await installRelease(toy, "1.2.3", quiet)).toEqual({ ...release, isNew: true });
  expect(await installedReleases(toy)).toEqual([release]);
});

test("a version that the machine has is not downloaded again", async () => {
  await installRelease(toy, "1.2.3", quiet);
  const onStep = vi.fn<InstallOptions["onStep"]>();

  expect(await installRelease(toy, "1.2.3", { ...quiet, onStep })).toMatchObject({ isNew: false });
  expect(onStep).not.toHaveBeenCalled();
});

test.each([
  ["a failed step is quoted", `${writeServer}; echo sold out >&2; exit 3`, "exit code 3\n  sold out"],
  ["a server of another version is refused", "printf 1.2.4 >server", "reports 1.2.4"],
  ["a release without a server is refused", "touch library", "reports no version"],
])("%s, and leaves no files", async (_claim, script, reason) => {
  await expect(installRelease(toyInstalledBy(script), "1.2.3", quiet)).rejects.toThrow(reason);
  expect(namesIn(versionsFolder(toy))).toEqual([]);
});

test("runs do not see an unfinished installation, and Ctrl-C ends its programs and removes it", async () => {
  const controller = new AbortController();
  const onOutput = vi.fn<InstallOptions["onOutput"]>();
  const hanging = toyInstalledBy(`${writeServer}; sleep 600 & echo waiting; wait`);

  const installation = installRelease(hanging, "1.2.3", { ...quiet, signal: controller.signal, onOutput });
  await expect.poll(() => onOutput.mock.calls).toEqual([["waiting"]]);
  expect(await installedReleases(toy)).toEqual([]);

  controller.abort();
  await expect(installation).rejects.toMatchObject({ name: "AbortError" });
  expect(namesIn(versionsFolder(toy))).toEqual([]);
});

test("two installations at the same time both succeed, and leave one copy", async () => {
  const results = await Promise.all([installRelease(toy, "1.2.3", quiet), installRelease(toy, "1.2.3", quiet)]);

  expect(results.filter(({ isNew }) => isNew)).toHaveLength(1);
  expect(namesIn(inVersionFolder())).toEqual([expect.stringMatching(/^files-/), "toy-server"]);
  expect(await installedReleases(toy)).toHaveLength(1);
});

test("an installation removes what a killed one has left, but no folder of the user", async () => {
  for (const name of ["files-0123abcd", "files-of-mine"]) mkdirSync(inVersionFolder(name), { recursive: true });

  await installRelease(toy, "1.2.3", quiet);

  expect(namesIn(inVersionFolder())).not.toContain("files-0123abcd");
  expect(namesIn(inVersionFolder())).toContain("files-of-mine");
});

test("a server that the user has put into the version's folder is never replaced", async () => {
  mkdirSync(inVersionFolder(), { recursive: true });
  writeFileSync(inVersionFolder("toy-server"), "patched");

  await expect(installRelease(toy, "1.2.3", quiet)).rejects.toThrow("does not run as toy 1.2.3");
  expect(readFileSync(inVersionFolder("toy-server"), "utf8")).toBe("patched");
});

test("all missing tools are named at once", async () => {
  const tools = ["sh", "toy-glue", "/absent/saw"].map((program) => ({ program, advice: `buy ${program}` }));

  await expect(installRelease(toyInstalledBy(writeServer, tools), "1.2.3", quiet)).rejects.toMatchObject({
    hint: "buy toy-glue; buy /absent/saw",
  });
});

test.each(["1.2", "latest", "../1.2.3", "1.2.3 --flag"])("%j is refused as a version", async (version) => {
  await expect(installRelease(toy, version, quiet)).rejects.toThrow("three numbers");
});

test("a system without an installer says where its server belongs", async () => {
  await expect(installRelease(redis, "1.2.3", quiet)).rejects.toMatchObject({
    hint: `put or link its redis-server into ${join(versionsFolder(redis), "1.2.3")}`,
  });
});

test("a version that is too old for the installer is refused, and the advice does not lead back to --install", async () => {
  await expect(installRelease(toy, "1.1.30", quiet)).rejects.toMatchObject({
    hint: `put or link its toy-server into ${join(versionsFolder(toy), "1.1.30")}`,
  });
});

test("a folder for systems that cannot be written is blamed on its variable", async () => {
  vi.stubEnv("MINOS_SYSTEMS", import.meta.filename);

  await expect(installRelease(toy, "1.2.3", quiet)).rejects.toMatchObject({
    hint: expect.stringContaining("MINOS_SYSTEMS"),
  });
});
