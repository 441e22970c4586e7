// How often one run in real time finds a bug of the Raft node. Further arguments choose the bugs.
import { minos, raftMutant, table, type Part } from "./part.js";

const defaultBugs = ["no-up-to-date", "duplicate-apply", "local-reads", "small-quorum", "none"];
const seeds = [1, 2, 3, 4, 5];
const command = "maelstrom -w lin-kv --nemesis rough --time-limit 20";

export const realTime: Part = {
  title: "Rough faults in real time",
  async measure({ folder, args, once }) {
    const rows = [];
    for (const bug of args.length > 0 ? args : defaultBugs) {
      const asked = [...command.split(" "), "--program", raftMutant(bug, folder), "--results", folder];
      const codes: number[] = [];
      for (const seed of seeds) codes.push(await once(`${bug} ${seed}`, () => exitCodeOf([...asked, "--seed", seed])));
      rows.push([`\`${bug}\``, ...[1, 0, 2].map((code) => codes.filter((one) => one === code).length)]);
    }
    return `Each bug gets ${seeds.length} runs of \`minos ${command}\`.\n\n${table(["bug", "invalid", "valid", "unknown"], rows)}`;
  },
};

function exitCodeOf(args: readonly (string | number)[]): number {
  const { status, stderr } = minos(...args);
  if (status === null || status > 2) throw new Error(`the run has no verdict: ${stderr}`);
  return status;
}
