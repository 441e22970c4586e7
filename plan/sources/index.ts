// Finds the source of a system. `source.ts` has the interface.
import { quoted, UsageError } from "../../run/index.js";
import { extensions } from "../checkers.js";
import { notSimulated } from "./catalogue.js";
import { clientSource, namesRunning, runningSource } from "./client.js";
import { assertNoServices, composeSource } from "./compose.js";
import { namedSource } from "./named.js";
import type { SystemChoice, SystemSource } from "./source.js";

/** The source of the system that a plan or a command names. It loads nothing, and so it never fails. */
export function sourceOf(choice: SystemChoice): SystemSource {
  const [ofExtension] = extensions.flatMap((extension) => extension.sourceOf(choice) ?? []);
  if (ofExtension !== undefined) return ofExtension;
  const { program, compose, client } = choice;
  const withClient = namesRunning(choice) ? runningSource : clientSource;
  const plain = client === undefined ? namedSource(choice) : withClient(client, choice);
  const source = compose === undefined ? plain : composeSource(compose, choice);
  return {
    ...source,
    async load() {
      if (program !== undefined) throw new UsageError("--program: this build of Minos runs no programs");
      if (compose === undefined) assertNoServices(choice);
      return source.load();
    },
  };
}

/** Throws UsageError if the options name a system that only real runs can test. */
export function assertSimulable({ compose, client }: SystemChoice): void {
  const real = Object.entries({ compose, client }).flatMap(([flag, value]) =>
    value === undefined ? [] : [`--${flag} ${quoted(value)}`],
  );
  if (real.length > 0) throw notSimulated("a system with --compose or --client", real.join(" "));
}
