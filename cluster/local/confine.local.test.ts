// The folder of each test is one that only its owner can enter, as /root is.
import { spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { confine } from "./confine.js";
import { writeConfiguration } from "./disk.js";

function closedFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, "minos it's "));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

test.for([tmpdir(), "/dev/shm"])(
  "a confined node below %s reaches its own files, and has no capability",
  async (at) => {
    const home = closedFolder(at);
    const elsewhere = closedFolder();
    const memory = `/dev/shm/minos-${randomUUID()}`;
    for (const folder of ["store/n1/data", "server/bin"]) mkdirSync(join(home, folder), { recursive: true });
    symlinkSync(join(home, "store"), join(elsewhere, "link"));
    const directory = join(elsewhere, "link/n1");
    const path = join(home, "server/bin/serve");
    writeFileSync(join(home, "server/part"), "part");
    const script = `#!/bin/sh -e
cat "$(dirname "$0")/../part" >"$HOME/written"
: >${memory}
grep -E '^Cap(Inh|Prm|Eff|Amb)' /proc/self/status | cut -f2 | uniq
[ "$(id -u)" != 0 ] && [ ! -w /etc/passwd ]`;
    writeFileSync(path, script, { mode: 0o755 });
    const launch = { program: { kind: "executable", path }, args: [], environment: {}, files: [] } as const;
    const { args, environment } = await confine({
      level: "never-root",
      launch,
      directory,
      dataDirectory: join(directory, "data"),
      enter: [],
    });
    onTestFinished(() => rmSync(memory, { force: true }));
    const [file, ...rest] = [...args, path];
    const ended = spawnSync(file, rest, { env: { ...process.env, ...environment }, encoding: "utf8" });
    expect(ended).toMatchObject({ status: 0, stderr: "", stdout: `${"0".repeat(16)}\n` });
    expect(readFileSync(join(home, "store/n1/data/written"), "utf8")).toBe("part");
    // A machine may forbid the namespaces. Then the node shares the machine's memory.
    expect(existsSync(memory)).toBe(environment["TMPDIR"] !== "/dev/shm");
  },
);

test("Minos does not write a configuration through a link that the node has made", async () => {
  const folder = closedFolder();
  writeFileSync(join(folder, "other"), "kept");
  symlinkSync(join(folder, "other"), join(folder, "node.conf"));
  await writeConfiguration(folder, [{ path: "node.conf", content: "new" }]);
  expect(["other", "node.conf"].map((name) => readFileSync(join(folder, name), "utf8"))).toEqual(["kept", "new"]);
});
