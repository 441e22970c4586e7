// An empty project with the packed Minos and a copy of its examples, as README describes it.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { afterAll, beforeAll } from "vitest";
import manifest from "../../package.json" with { type: "json" };
import { isNightly } from "./cases.js";
import { npmEnvironment } from "./environment.js";

type Tool = keyof typeof manifest.devDependencies;

const npm = (cwd: string, ...args: readonly string[]): string =>
  execFileSync("npm", [...args, "--ignore-scripts"], { cwd, env: npmEnvironment, encoding: "utf8", stdio: "pipe" });

function install(project: string, tarball: string, tools: readonly Tool[]): void {
  const pinned = tools.map((name) => `${name}@${manifest.devDependencies[name]}`);
  npm(project, "install", "--no-audit", "--no-fund", "--prefer-offline", tarball, ...pinned);
}

/** Like `install`, without a registry. A missing file or an undeclared dependency fails here too. */
function unpack(project: string, tarball: string, tools: readonly Tool[]): void {
  const own = join(project, "node_modules/minos-suite");
  mkdirSync(own, { recursive: true });
  execFileSync("tar", ["-xzf", tarball, "-C", own, "--strip-components=1"]);
  for (const name of [...Object.keys(manifest.dependencies), ...tools]) {
    const link = join(project, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(resolve("node_modules", name), link);
  }
  npm(project, "rebuild", "minos-suite");
}

/** Makes the project before the tests of a suite, and removes it after them. Returns what joins paths in it. */
export function usePackedProject(...tools: readonly Tool[]): (...path: readonly string[]) => string {
  let project = "";
  beforeAll(() => {
    project = mkdtempSync(join(tmpdir(), "minos-pack-"));
    // `npm init` writes this type. Under it, an ES module must say that it is one.
    writeFileSync(join(project, "package.json"), '{ "name": "empty", "private": true, "type": "commonjs" }\n');
    const tarball = join(project, npm(project, "pack", "--silent", resolve(".")).trim());
    (isNightly ? install : unpack)(project, tarball, tools);
    cpSync(join(project, "node_modules/minos-suite/examples"), join(project, "examples"), { recursive: true });
  });
  afterAll(() => rmSync(project, { recursive: true, force: true }));
  return (...path) => join(project, ...path);
}
