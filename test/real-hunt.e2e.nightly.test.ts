// `minos hunt` on real nodes, as a user runs it.
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import type { Summary } from "../campaign/index.js";
import { documentOf, isolateCleaning, minos, temporaryFolder } from "./testing/minos.js";

test(
  "a hunt on real nodes goes on after a violation, groups its finds, and resumes",
  { timeout: 600_000 },
  async () => {
    isolateCleaning();
    const cwd = temporaryFolder();
    const pinned = "--on local --mutant M14 --nodes 6 --workload register --nemesis standard --runs 2 --seed 22".split(
      " ",
    );
    const first = await minos(["hunt", ...pinned, "--budget", "5s", "--json"], { cwd });
    expect(documentOf(first)).toMatchObject({ exit_code: 1, runs: 1, not_run: 1 });
    const resumed = await minos(["hunt", "--resume", "latest", "--budget", "10m", "--json"], { cwd });
    const { finds } = documentOf(resumed) as { finds: readonly { runs: number[]; report: string }[] };
    expect([resumed.code, finds.map(({ runs, report }) => [runs, existsSync(report)])]).toEqual([1, [[[1, 2], true]]]);
  },
);

test(
  "a hunt judges several workloads in one run, and a resume goes on with the untried families",
  { timeout: 600_000 },
  async () => {
    isolateCleaning();
    const cwd = temporaryFolder();
    const options = "--on local --nodes 3 --time-limit 20s --speed 1 --runs 2 --parallel 1 --seed 1 --budget 5s --json";

    const first = documentOf(await minos(["hunt", ...options.split(" ")], { cwd })) as unknown as Summary;
    const resumed = await minos(["hunt", "--resume", "latest", "--budget", "10m", "--json"], { cwd });

    const { reached, exit_code: exitCode } = documentOf(resumed) as unknown as Summary;
    const triedCountOf = (reach: Summary["reached"]) =>
      (reach?.possible_pairs ?? 0) - (reach?.untried_pairs.length ?? 0);
    const familyCount = Object.keys(first.reached?.trials ?? {}).length;
    expect([first.runs, exitCode], resumed.err).toEqual([1, 0]);
    expect(triedCountOf(first.reached)).toBeGreaterThan(familyCount);
    expect(triedCountOf(reached)).toBeGreaterThan(triedCountOf(first.reached));
    expect(reached?.transitions.election.seen).toBeGreaterThan(0);
  },
);
