// esbuild 0.28.2 keeps the working folder of the time when it was loaded. Once that folder is gone,
// it resolves no entry point, not even an absolute one. A user's tests often work in temporary folders.
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";

const root = join(import.meta.dirname, "..");
const quoted = JSON.stringify;

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "minos-folder-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

test.each([
  ["the built-in proxy is bundled", "cluster/toxiproxy/build.ts", "bundleProxyServer()"],
  ["a module in TypeScript is loaded", "plan/load-module.ts", "exportsOf(file, file)"],
  ["a Maelstrom node in TypeScript is read", "extensions/maelstrom/guest/code/source.ts", "readSource(file)"],
])("%s after the first working folder is removed", async (_, source, call) => {
  const first = folder();
  const second = folder();
  const one = join(second, "one.mts");
  const other = join(second, "other.mts");
  for (const file of [one, other]) writeFileSync(file, "export const count: number = 1;\n");
  const script = `
    import { rmSync } from "node:fs";
    import * as part from ${quoted(join(root, source))};
    const work = (file) => part.${call};
    await work(${quoted(one)});
    process.chdir(${quoted(second)});
    rmSync(${quoted(first)}, { recursive: true });
    await work(${quoted(other)});
    console.log("done");`;
  const tsx = createRequire(import.meta.url).resolve("tsx");
  const args = ["--import", tsx, "--input-type=module", "--eval", script];
  expect((await promisify(execFile)(process.execPath, args, { cwd: first })).stdout).toBe("done\n");
});
