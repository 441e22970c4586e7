// How small the cases of four bugs get, and whether each replays.
import type { ReplayFile } from "../../extensions/simulation/replay/replay-file.js";
import { minos, raftMutant, table, type Part } from "./part.js";

const bugs = ["no-up-to-date", "duplicate-apply", "local-reads", "small-quorum"];
const firstSeeds = [1_000, 2_000, 3_000];

type Size = Readonly<Record<"operations" | "faults", number>>;
type Kept = Required<Pick<ReplayFile, "variations">> & { file: string; found: Size; shrunk: Size };

export const shrunkCases: Part = {
  title: "Shrunk cases of a Raft node",
  async measure({ folder, once }) {
    const rows = [];
    for (const seed of firstSeeds)
      for (const bug of bugs) rows.push(await once(`${bug} ${seed}`, () => rowOf(bug, seed, folder)));
    const head = ["bug", "first seed", "operations", "faults", "variations that fail", "replay", "hunt and shrink"];
    return table(head, rows);
  },
};

function rowOf(bug: string, seed: number, folder: string): readonly (string | number)[] {
  const common = ["--results", folder, "--json"];
  const beganMs = performance.now();
  const hunt = minos("hunt", "--program", raftMutant(bug, folder), "--seed", seed, "--parallel", 1, ...common);
  const took = `${Math.round((performance.now() - beganMs) / 1000)} s`;
  const { replay } = JSON.parse(hunt.stdout) as { replay?: Kept | null };
  if (replay == null) return [bug, seed, "not found", "", "", "", took];
  const { file, found, shrunk, variations } = replay;
  const { identical } = JSON.parse(minos("replay", file, "--allow-code", ...common).stdout) as { identical?: boolean };
  const sizes = (["operations", "faults"] as const).map((name) => `${found[name]} → ${shrunk[name]}`);
  return [
    bug,
    seed,
    ...sizes,
    `${variations.shown} of ${variations.runs}`,
    identical === true ? "identical" : "differs",
    took,
  ];
}
