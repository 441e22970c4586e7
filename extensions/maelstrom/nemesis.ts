// Turns the text of `--nemesis`, such as "partition,kill", into the nemesis of a program's run. There are two styles:
//
// - As in Maelstrom, long faults alternate with quiet periods.
// - If the list contains `rough`, faults are short, overlap, and are aimed at the messages that the nodes send
//   (docs/maelstrom.md#rough-faults).
import type { Nemesis } from "../../nemesis/index.js";
import { alternating, programKinds } from "./alternating.js";
import { rough, roughOptions, defaultElectionMs, type RoughOptions } from "./rough/rounds.js";
import { unknownName, UsageError } from "../../common/index.js";
import type { ProgramSettings } from "./cluster/settings.js";

/**
 * The kinds of faults in the text of `--nemesis`. The word `standard` stands for the faults of the network. It includes
 * no kills, because most programs keep their state in memory and cannot survive one.
 */
export const kindsIn = (text: string): readonly string[] =>
  text === "standard" ? ["partition", "latency", "packet-loss"] : [...new Set(text.trim().split(/\s*,\s*/))];

/** Whether a kind of fault acts on the links between nodes, and so is impossible with a single node. */
export const needsLinks = (kind: string): boolean => (programKinds[kind]?.minNodes ?? 1) > 1;

/** The word in `--nemesis` that selects short, overlapping faults. */
export const roughName = "rough";

/**
 * The kinds of faults for the value of `--nemesis`: `named` has those that the user listed, and `kinds` all that may be
 * drawn. The word `rough` adds all kinds that the cluster can take, except power cuts. Throws UsageError.
 */
export function roughKindsIn(text: string, nodes: number, canPause: boolean): Pick<RoughOptions, "kinds" | "named"> {
  const asked = text === "none" ? [] : kindsIn(text);
  const named = asked.filter((name) => name !== roughName);
  for (const kind of named) assertKindSupported(kind, nodes, canPause);

  const linkKinds = nodes > 1 ? kindsIn("standard") : [];
  // `rough` adds kills only where pauses are possible. The user did not ask for these kills, so they are turned into
  // pauses if the program keeps no state (rough/fault-host.ts).
  const processKinds = canPause ? ["pause", "kill"] : [];
  const roughKinds = asked.includes(roughName) ? [...linkKinds, ...processKinds] : [];
  return { named, kinds: [...new Set([...roughKinds, ...named])] };
}

/** The mean time from one node to another: the latency of the network, and a little time in the pipes. */
export const hopMsOf = (settings: ProgramSettings): number => settings["latency-ms"] + 0.5;

/**
 * Creates the nemesis for `name`, the text of `--nemesis`. `converges` says that the workload gives the nodes time to
 * converge after the load. The last fault then lasts until the load ends, so that no later request helps the nodes to
 * catch up. The nemesis throws UsageError when it draws its faults, if the cluster cannot take one of the kinds.
 */
export function nemesisOf(name: string, settings: ProgramSettings, converges: boolean): Nemesis {
  const intervalMs = settings["fault-interval-ms"];
  const isRough = kindsIn(name).includes(roughName);

  const draw: Nemesis["draw"] = (seed, limits) => {
    const { kinds, named } = roughKindsIn(name, limits.nodes.length, limits.capabilities.pause.able);
    if (!isRough) return alternating(name, kinds, { intervalMs, endsInPartition: converges }).draw(seed, limits);

    // Rough faults are scaled to the time that the program needs to elect a leader. `fault-interval-ms` stands for that
    // time. If the user has not set it, the generator chooses among three guesses.
    const electionTimesMs: RoughOptions["electionTimesMs"] =
      intervalMs > 0 ? [intervalMs] : [defaultElectionMs, 1_000, 3_000];
    const options = { name, kinds, named, electionTimesMs, hopMs: hopMsOf(settings), endsInFault: converges };
    const drawn = rough(options).draw(seed, limits);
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
      "leave pause out of --nemesis, or run Minos in WSL",
    );
  if (nodes < 2 && needsLinks(kind))
    throw new UsageError(`--nemesis ${kind} needs two nodes or more`, "raise --nodes, or leave this fault out");
}
