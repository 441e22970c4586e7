// Whether a seed of a hunt gives the same history in a new process. A further argument gives the number of seeds.
import { join } from "node:path";
import { huntOf } from "../../extensions/simulation/hunt/hunt.js";
import { replayOf } from "../../extensions/simulation/replay/replay-file.js";
import { simulateAndJudge } from "../../extensions/simulation/run/simulate-and-judge.js";
import { writeJson } from "../../run/index.js";
import { minos, raftMutant, table, type Part } from "./part.js";

export const replays: Part = {
  title: "Replays of a Raft node",
  async measure({ folder, args: [seeds = "100"], once }) {
    // With this bug, some seeds are valid and some are not.
    const load = { system: "store", program: raftMutant("local-reads", folder) };
    const { system, planOf } = await huntOf({ load, first_seed: 1 });
    const replay = async (seed: number) => {
      const file = join(folder, `${seed}.replay.json`);
      writeJson(file, replayOf(await simulateAndJudge(planOf(seed), system)));
      const { stdout } = minos("replay", file, "--allow-code", "--results", folder, "--json");
      const { identical, valid } = JSON.parse(stdout) as Record<string, unknown>;
      return { isIdentical: identical === true, isInvalid: valid === false };
    };
    const all = [];
    for (let seed = 1; seed <= Number(seeds); seed += 1) all.push(await once(`seed ${seed}`, () => replay(seed)));
    const row = [seeds, all.filter((one) => one.isInvalid).length, all.filter((one) => one.isIdentical).length];
    const how =
      "One process runs the seeds of a default hunt in `local-reads`. Then `minos replay` repeats each in a new process.";
    return `${how}\n\n${table(["seeds", "with a violation", "identical histories"], [row])}`;
  },
};
