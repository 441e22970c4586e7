// The examples with which the help of each command ends. docs/commands.md shows them too, and tools/pages.test.ts
// checks there that Minos accepts each of them.
import type { Command } from "commander";
import { helpOfExtension } from "./extension.js";

const examplesByCommand: Readonly<Record<string, readonly string[]>> = {
  "minos run": [
    "minos run --system etcd --on docker --nemesis kill,partition",
    'minos run --compose compose.yaml --client "python client.py"',
  ],
  "minos check": ["minos check history.edn", "minos check history.edn --consistency snapshot-isolation --explain"],
  "minos hunt": ["minos hunt --system etcd", 'minos hunt --compose compose.yaml --client "python client.py"'],
  "minos init": ["minos init", "minos init --compose compose.yaml --test store --language go"],
  "minos check-system": [
    'minos check-system --compose compose.yaml --client "python client.py"',
    "minos check-system ./system.mjs",
  ],
  "minos report": [
    "minos report history.edn --svg violation.svg",
    "minos report results/latest --issue",
    "minos report results",
  ],
  "minos logs": ["minos logs --around violation", 'minos logs results/latest --node n1,n2 --grep "elect|leader"'],
  "minos replay": ["minos replay results/latest --allow-code", "minos replay results/latest --system-version 3.6"],
  "minos shrink": ["minos shrink results/latest", "minos shrink results/latest --allow-code --budget 10m"],
  "minos campaign": [
    "minos campaign --system etcd --seed 1..20 --nemesis kill --nemesis pause",
    "minos campaign nightly.yaml --budget 2h",
  ],
  "minos ci": ["minos ci", "minos ci --budget 5m --junit results.xml"],
  "minos ci add": ["minos ci add results/latest --allow-code --name lost-write"],
  "minos ci renew": ["minos ci renew", "minos ci renew lost-write --budget 10m"],
  "minos merge": ["minos merge results/campaigns/register/my-job", "minos merge shard-1 shard-2 --out summary"],
  "minos doctor": ["minos doctor", "minos doctor --compose compose.yaml"],
  "minos clean": ["minos clean", "minos clean --older 7d --dry-run"],
};

/** The name by which a user calls the command, such as `minos ci add`. */
export const invocationOf = (command: Command): string =>
  command.parent === null ? command.name() : `${invocationOf(command.parent)} ${command.name()}`;

export function examplesOf(command: Command): readonly string[] {
  const invocation = invocationOf(command);
  return examplesByCommand[invocation] ?? helpOfExtension(invocation)?.examples ?? [];
}

/** Ends the help of the command with its examples, if it has any. */
export function addExamples(command: Command): void {
  const lines = examplesOf(command).map((example) => `  ${example}`);
  if (lines.length > 0) command.addHelpText("after", ["", "Examples:", ...lines].join("\n"));
}
