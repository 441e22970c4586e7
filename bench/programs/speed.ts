// Measures the simulated seconds for each processor second, beside real time.
import { raftMutant, table, timed, type Part } from "./part.js";

const loadS = 20;
const realSeeds = [1, 2, 3];
const shape = `--nodes 5 --concurrency 3n --rate 50 --time-limit ${loadS} --nemesis partition,latency,packet-loss,pause,kill`;
const hunts = [
  ["a hunt of 300 seeds with the same options", `--runs 300 --set latency-ms=0 ${shape}`],
  ["a default hunt of 1,000 seeds", "--runs 1000"],
] as const;

export const speed: Part = {
  title: "The speed of virtual time",
  async measure({ folder, once }) {
    const program = ["-w", "lin-kv", "--program", raftMutant("none", folder), "--results", folder];
    const real = { name: `${realSeeds.length} runs in real time`, seconds: realSeeds.length * loadS, processorS: 0 };
    for (const seed of realSeeds) {
      const asked = [...`maelstrom --seed ${seed} ${shape}`.split(" "), ...program];
      real.processorS += await once(`real ${seed}`, () => timed(asked, [0]).processorS);
    }
    const rows = [real];
    for (const [name, options] of hunts) {
      const asked = [...`hunt --parallel 1 --seed 1 --budget 1h --json ${options}`.split(" "), ...program];
      const measure = () => {
        const { stdout, processorS } = timed(asked, [0]);
        const { hunt } = JSON.parse(stdout) as { hunt: { simulated_ms: number } };
        return { name, seconds: hunt.simulated_ms / 1000, processorS };
      };
      rows.push(await once(name, measure));
    }
    const speedOf = ({ seconds, processorS }: typeof real): number => seconds / processorS;
    const cells = rows.map((row) => [
      row.name,
      ...[row.seconds, row.processorS, speedOf(row), speedOf(row) / speedOf(real)].map((value) => value.toFixed(1)),
    ]);
    const head = ["the correct Raft node", "seconds tested", "processor seconds", "their ratio", "times real time"];
    return `Real time is \`minos maelstrom ${shape}\`. Each figure includes the start of its command.\n\n${table(head, cells)}`;
  },
};
