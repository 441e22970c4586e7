// The command `minos maelstrom test`, which reads a command line that was written for Maelstrom. With it, the reader of
// a tutorial only has to replace `./maelstrom` with `minos maelstrom`.
//
// Maelstrom has other names than Minos for a few options. Only this file knows them. It turns each into the option of
// `minos maelstrom`, so that advice and the command that repeats a run use the names of Minos.
import type { Command } from "commander";

interface Translation {
  /** The name of the option in Maelstrom. */
  readonly from: string;
  /** The name of the option in Minos. */
  readonly to: string;
  readonly placeholder: string;
}

const translations: readonly Translation[] = [
  { from: "bin", to: "program", placeholder: "file" },
  { from: "node-count", to: "nodes", placeholder: "n" },
  { from: "key-count", to: "keys", placeholder: "n" },
  { from: "test-count", to: "runs", placeholder: "n" },
  { from: "consistency-models", to: "consistency", placeholder: "levels" },
];

/** Adds the subcommand `test`, without an action. It stores all values in the options of `parent`. */
export function addTestCommand(parent: Command): Command {
  const test = parent
    .command("test")
    .summary("run a test with Maelstrom's own options")
    .description(
      "Run a command that was written for Maelstrom, as in its tutorials: replace `./maelstrom` with `minos maelstrom`. All options of `minos maelstrom` work here too, and --nodes may be a list of names, which Minos counts.",
    )
    .argument("[arguments...]", "The arguments for your program.");

  for (const { from, to, placeholder } of translations) {
    test.option(`--${from} <${placeholder}>`, `Maelstrom's name for --${to}.`);
    test.on(`option:${from}`, (value: string) => parent.parseOptions([`--${to}`, value]));
  }

  return test.hook("preAction", () => {
    const { nodes } = parent.opts<{ readonly nodes?: string }>();
    const listsNames = nodes !== undefined && /\D/.test(nodes) && test.getOptionValue("nodeCount") === undefined;
    if (listsNames) parent.parseOptions(["--nodes", String(nodes.split(",").length)]);
  });
}
