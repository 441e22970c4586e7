// With --json every command prints exactly one document, however it ends. Each extension tests its own commands for this.
import { expect } from "vitest";
import { perform } from "./perform.js";

/** The text in the document of `--help --json`. */
export const helpTextOf = (out: string): string => (JSON.parse(out) as { readonly text: string }).text;

/** Tries a command with --help, with an unknown option, and with `refused`: arguments that parse, but that it must refuse. */
export async function expectOneDocument(command: string, refused: readonly string[]): Promise<void> {
  const wrong = await perform([command, ...refused, "--json"]);
  const unknown = await perform([command, ...refused, "--frobnicate", "--json"]);
  const help = await perform([command, "--help", "--json"]);

  expect([wrong.code, unknown.code, help.code]).toEqual([254, 254, 0]);
  if (command !== "check") expect(JSON.parse(wrong.out)).toMatchObject({ error: { code: "usage" } });
  expect(JSON.parse(unknown.out)).toMatchObject({ error: { code: "usage" } });
  expect(helpTextOf(help.out)).toContain("--json");
}
