// What `minos doctor` finds out, and how an extension adds checks of its own.
import { whyNoClocks, whyNoDiskHolder, whyNoInterceptors } from "../cluster/index.js";
import type { Finding as ProbeFinding } from "../docker/index.js";
import type { Terminal } from "./terminal.js";

/** The options of `minos doctor`, with those that extensions have added. */
export type DoctorFlags = Readonly<Record<string, string | undefined>>;

export interface Checks {
  /** Set if the checks are about the user's own system. They then take the place of the general ones of this machine. */
  readonly isOfSubject?: boolean;
  perform(show: Show, terminal: Terminal): Promise<void>;
}

/** Adds some findings to those that are shown at the end, and returns whether all of them work. */
export type Show = (found: readonly Finding[]) => boolean;

/** One line of the output, and one entry of the document of `--json`. */
export interface Finding {
  /** The name of what was checked, such as "docker: engine". */
  readonly what: string;
  readonly works: boolean;
  /** What was found, or why it does not work. */
  readonly detail: string;
  /** Whether the user's test can run even if this does not work. */
  readonly optional: boolean;
}

/** Turns the results of Docker's probes, by name, into findings whose names begin with `area`. */
export const findingsOfProbes = (
  area: string,
  probed: Readonly<Record<string, ProbeFinding>>,
  optional: boolean,
): readonly Finding[] =>
  Object.entries(probed).map(([what, probe]) => ({
    what: `${area}: ${what}`,
    works: probe.works,
    detail: probe.works ? probe.detail : probe.reason,
    optional,
  }));

/** The finding about something that only some faults need. `whyMissing` is null if this machine has it. */
export const optionalAbility = (what: string, whyMissing: string | null): Finding => ({
  what,
  works: whyMissing === null,
  detail: whyMissing ?? "this machine has the programs for them",
  optional: true,
});

/** Whether this machine has the programs for the faults that work inside a node's process or on its disk. */
export const machineFindings = (withClocks: boolean): readonly Finding[] => [
  optionalAbility("crash points", whyNoInterceptors()),
  optionalAbility("power cuts", whyNoDiskHolder()),
  ...(withClocks ? [optionalAbility("clock faults", whyNoClocks())] : []),
  { what: "Node.js", works: true, detail: process.version, optional: false },
];
