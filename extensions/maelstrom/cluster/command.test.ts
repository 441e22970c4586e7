// Minos starts a program as its user means it, or says why it cannot.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { commandOf, commandText, windowsCommandOf } from "./command.js";

const folder = mkdtempSync(join(tmpdir(), "minos command-"));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string, mode: number): string {
  writeFileSync(join(folder, name), text, { mode });
  return join(folder, name);
}

test("a script runs by its first line if it can, and else by its extension", () => {
  const own = file("a.py", "#!/bin/sh", 0o755);
  const plain = file("b.py", "#!/bin/sh", 0o644);
  const marked = file("c.js", "", 0o755);
  expect([own, plain, marked].map(commandOf)).toEqual([[own], ["python3", plain], [process.execPath, marked]]);
});

test("arguments survive quoting, and a file among them becomes absolute", () => {
  const script = file("d.sh", "", 0o644);
  const args = ["sh", relative(".", script), `it's "so"`, ""];
  expect(commandOf(commandText(args))).toEqual(["sh", script, `it's "so"`, ""]);
});

test("a missing program and one that may not run are refused", () => {
  expect(() => commandOf("./missing")).toThrow("there is no program ./missing");
  expect(() => commandOf(file("node", "", 0o644))).toThrow("chmod +x");
});

test("Windows starts a file by its ending, and finds a batch file beside a shell script or on PATH", () => {
  const script = file("app", "#!/bin/sh", 0o755);
  const batch = file("app.bat", "", 0o644);
  const program = file("e.exe", "", 0o644);
  vi.stubEnv("PATH", folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  const found = [script, "app", join(folder, "e"), "e"].map((first) => windowsCommandOf(first, []));
  expect(found).toEqual([[batch], [batch], [program], ["e"]]);
});

test("Windows refuses a file that it cannot start, and an argument that cmd.exe would change", () => {
  expect(() => windowsCommandOf(file("f.sh", "", 0o755), [])).toThrow("name its interpreter");
  expect(() => windowsCommandOf("missing.js", [])).toThrow("there is no program missing.js");
  expect(() => windowsCommandOf(file("g.cmd", "", 0o644), ["%PATH%"])).toThrow("cmd.exe would change %PATH%");
});

test("a script that names Node.js in its author's place runs with ours", () => {
  const script = file("g.js", "#!/no/bin/node\n", 0o755);
  expect(commandOf(script)).toEqual([process.execPath, script]);
  expect(() => commandOf(file("h.js", "#!/no/bin/deno\n", 0o755))).toThrow("names /no/bin/deno");
  expect(() => commandOf(file("i.js", "#!/no/bin/node --expose-gc\n", 0o755))).toThrow("names /no/bin/node");
});

test("a script whose first line names no program is refused before the run", () => {
  expect(() => commandOf(file("e.sh", "#!/bin/sh\r\n", 0o755))).toThrow("Windows line endings");
  expect(() => commandOf(file("f.py", "#! /no/python -u\n", 0o755))).toThrow("names /no/python");
});

test("a folder becomes absolute only if it is written as a path, and a long argument stays", () => {
  const long = "a".repeat(300);
  expect(commandOf(`sh . stdio ${long}`)).toEqual(["sh", process.cwd(), "stdio", long]);
});
