// Makes the commands of the pages cheap. A command keeps every option that its page gives it, and only defaults change.
import { anyLag, lenientPlan, lenientRequirements } from "../testing/minos.js";
import type { Promised } from "./commands.js";

type Options = Readonly<Record<string, string>>;

/** The first run that a reader makes keeps its defaults, apart from the limits of lag. It shows that they fit together. */
const firstRun = "minos run";

function optionsOfHunt({ command, code }: Promised): Options {
  if (command.includes(" --system etcd")) {
    const oneRun = { runs: "1", seed: "1" };
    // Debian's etcd has published bugs in its watches and leases, and in its reads after a pause. A free hunt finds
    // one of them now and then, so a hunt that must find nothing gets a workload and faults that reach none of them.
    const harmless = { workload: "register", nemesis: "partition-shapes", "time-limit": "15s", rate: "50" };
    // About every second trial of candidates shows the bug of the election, and the first find ends the run.
    const untilFind = { nemesis: "candidates", "time-limit": "8m" };
    return { ...oneRun, ...(code === 0 ? harmless : untilFind) };
  }

  // A simulated hunt ends by its find or by its count. On a busy machine, the default budget could end it sooner.
  const unhurried = { budget: "10m", parallel: "1" };
  // The case of a program is later replayed with 50 variations, which are cheap only if it was shrunk.
  return command.includes(" --program ") ? unhurried : { ...unhurried, "shrink-budget": "2s" };
}

/** A valid run lasts until its time limit, so it gets a short one, with few nodes and little load. */
function optionsOfValidRun({ command }: Promised): Options {
  if (command.includes(" --on simulation")) return { "time-limit": "10s" };

  // So short a run has a single fault, which may end before a busy cluster has elected a new leader.
  const requirements = { ...lenientRequirements, leaders_deposed: 0 };
  const small = { time_limit_ms: "10s", nodes: 3, seed: 1, requirements };
  // A canary falsifies only one answer in twenty, and a later write hides some of these. So it needs the whole load, and more time.
  const load = command.includes(" --canary") ? { time_limit_ms: "45s" } : { rate_per_s: 50 };
  const [, plan = ""] = lenientPlan({ ...small, ...load });
  return { plan };
}

function optionsOf(promised: Promised): Options {
  const { command, code } = promised;
  if (command === firstRun) return { plan: lenientPlan({ requirements: anyLag })[1] ?? "" };
  if (/ --(help|resume|dry-run)\b/.test(command)) return {};
  if (/\bminos hunt /.test(command)) return optionsOfHunt(promised);

  // A run that must find a bug ends at its first violation, and may need its whole load to get there.
  return code === 0 && /\bminos (run|campaign) /.test(command) ? optionsOfValidRun(promised) : {};
}

export function shortened(promised: Promised): string {
  const added = Object.entries(optionsOf(promised))
    .filter(([name]) => !promised.command.includes(` --${name} `))
    .map(([name, value]) => `--${name} ${value}`);

  return [promised.command, ...added].join(" ");
}
