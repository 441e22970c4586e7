// `minos hunt` on real nodes, as a user runs it.
import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { documentOf, isolateCleaning, minos, temporaryFolder } from "./testing/minos.js";

test(
  "a hunt on real nodes goes on after a violation, groups its finds, and resumes",
  { timeout: 240_000 },
  async () => {
    isolateCleaning();
    const cwd = temporaryFolder();
    const pinned = "--on local --mutant M14 --nodes 6 --workload register --nemesis standard --runs 2 --seed 22".split(
      " ",
    );
    const first = await minos(["hunt", ...pinned, "--search-time", "5s", "--json"], { cwd });
    expect(documentOf(first)).toMatchObject({ exit_code: 1, runs: 1, not_run: 1 });
    const resumed = await minos(["hunt", "--resume", "latest", "--search-time", "2m", "--json"], { cwd });
    const { finds } = documentOf(resumed) as { finds: readonly { runs: number[]; report: string }[] };
    expect([resumed.code, finds.map(({ runs, report }) => [runs, existsSync(report)])]).toEqual([1, [[[1, 2], true]]]);
  },
);
