// Runs a command in this process, and returns its output and exit code. Signals, descriptors and
// real clusters need the end-to-end tests.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { Writable } from "node:stream";
import { onTestFinished, vi } from "vitest";
import { loadCommands } from "../all-commands.js";
import { runCli } from "../cli.js";
import { Output } from "../output.js";
import { createTerminal } from "../terminal.js";

const commands = await loadCommands();

export interface Performed {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs a command. Calls must not overlap, because they change the working folder. */
export async function perform(args: readonly string[], cwd = process.cwd()): Promise<Performed> {
  let out = "";
  let err = "";
  const stream = new Writable({
    write(chunk, _, done) {
      out += String(chunk);
      done();
    },
  });
  const stderr = vi.spyOn(process.stderr, "write").mockImplementation((text) => {
    err += String(text);
    return true;
  });
  const before = process.cwd();
  process.chdir(cwd);
  try {
    const terminal = createTerminal(args.includes("--json"), {
      environment: { NO_COLOR: "1" },
      output: new Output(stream),
      called: () => "minos",
    });
    // The real process has only the code of the command that it runs.
    const named = new Map([...commands].filter(([name]) => args.includes(name)));
    return { code: await runCli(named, args, terminal), out, err };
  } finally {
    process.chdir(before);
    stderr.mockRestore();
  }
}

/** Creates a temporary folder with these files, for running commands in it. */
export function folderWith(files: Readonly<Record<string, string | Uint8Array>>) {
  const cwd = mkdtempSync(join(tmpdir(), "minos-cli-"));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true });
    writeFileSync(join(cwd, name), content);
  }
  return { cwd, minos: (...args: readonly string[]): Promise<Performed> => perform(args, cwd) };
}
