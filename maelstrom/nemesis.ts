// Turns the text of `--nemesis` into the nemesis of a program's run.
import {
  generators,
  programKinds,
  roughOptions,
  defaultElectionMs,
  type Nemesis,
  type RoughOptions,
} from "../nemesis/index.js";
import { unknownName, UsageError } from "../common/index.js";
import type { ProgramSettings } from "./cluster/settings.js";

/** The kinds that `--nemesis` names. Most programs keep their state in memory, so kills must be asked for. */
export const kindsIn = (text: string): readonly string[] =>
  text === "standard" ? ["partition", "latency", "packet-loss"] : [...new Set(text.trim().split(/\s*,\s*/))];

export const needsLinks = (kind: string): boolean => (programKinds[kind]?.minNodes ?? 1) > 1;

export const roughName = "rough";

/**
 * The kinds of rough faults for the value of `--nemesis`. `rough` stands for all that the cluster can take,
 * except power cuts. Throws UsageError.
 */
export function roughKindsIn(text: string, nodes: number, canPause: boolean): Pick<RoughOptions, "kinds" | "named"> {
  const asked = text === "none" ? [] : kindsIn(text);
  const named = asked.filter((name) => name !== roughName);
  for (const kind of named) assertKindSupported(kind, nodes, canPause);
  // An unasked kill may have to become a pause.
  const defaultKinds = [...(nodes > 1 ? kindsIn("standard") : []), ...(canPause ? ["pause", "kill"] : [])];
  return { named, kinds: [...new Set([...(asked.includes(roughName) ? defaultKinds : []), ...named])] };
}

/** A message takes its latency, and a little time in the pipes. */
export const hopMsOf = (settings: ProgramSettings): number => settings["latency-ms"] + 0.5;

/**
 * The nemesis for the text of `--nemesis`. If the workload `converges`, a fault lasts until the load ends.
 * Its draw throws UsageError for a kind that the cluster cannot take.
 */
export function nemesisOf(name: string, settings: ProgramSettings, converges: boolean): Nemesis {
  const intervalMs = settings["fault-interval-ms"];
  const isRough = kindsIn(name).includes(roughName);
  const draw: Nemesis["draw"] = (seed, limits) => {
    const { kinds, named } = roughKindsIn(name, limits.nodes.length, limits.capabilities.pause.able);
    if (!isRough)
      return generators.alternating(name, kinds, { intervalMs, endsInPartition: converges }).draw(seed, limits);
    const electionTimesMs: RoughOptions["electionTimesMs"] =
      intervalMs > 0 ? [intervalMs] : [defaultElectionMs, 1_000, 3_000];
    const options = { name, kinds, named, electionTimesMs, hopMs: hopMsOf(settings), endsInFault: converges };
    const drawn = generators.rough(options).draw(seed, limits);
    return { ...drawn, options: { ...drawn.options, [roughOptions.requiredKinds]: named } };
  };
  return { name, ...(isRough ? { timeLimitMs: 20_000 } : {}), draw };
}

function assertKindSupported(kind: string, nodes: number, canPause: boolean): void {
  if (!Object.hasOwn(programKinds, kind))
    throw unknownName("fault", kind, ["none", "standard", roughName, ...Object.keys(programKinds)], "for a program: ");
  if (kind === "pause" && !canPause)
    throw new UsageError(
      "--nemesis pause needs Linux or macOS: Windows has no signal that stops a process",
      "leave it out, or use WSL",
    );
  if (nodes < 2 && needsLinks(kind)) throw new UsageError(`--nemesis ${kind} needs two nodes or more`);
}
