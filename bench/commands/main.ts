// Measures whole commands, with their start and the reading of the file, beside Porcupine and AWDIT:
// `npm run bench -- commands [PART…]`. It needs Go, GNU time and 5 GB of disk. bench/RESULTS.md says how to get AWDIT.
//
//   PART           start, registers, long, objects or transactions (default: all)
//   --awdit PATH   AWDIT's program
//   --files DIR    keeps the histories there, and uses those that exist
//   --shrink N     divides every size by N, for a quick try
//   --write        replace these parts of bench/RESULTS.md
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { loadavg, tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../common/index.js";
import { machine, writePart } from "../results.js";
import { parts } from "./parts.js";

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    awdit: { type: "string" },
    files: { type: "string" },
    shrink: { type: "string", default: "1" },
    write: { type: "boolean", default: false },
  },
});
const folder = flags.files ?? mkdtempSync(join(tmpdir(), "minos-bench-"));
mkdirSync(folder, { recursive: true });

for (const name of positionals.length > 0 ? positionals : parts.keys())
  try {
    const part = parts.get(name);
    if (part === undefined) throw new Error(`there is no such part; choose from ${[...parts.keys()].join(", ")}`);
    const { title, text } = part({ folder, awdit: flags.awdit, shrink: Number(flags.shrink) });
    const where = `Part \`${name}\`. Machine: ${machine()}, load average ${(loadavg()[0] ?? 0).toFixed(1)}.`;
    const section = [`### ${title}`, "", where, "", ...text].join("\n");
    console.log(section);
    if (flags.write) await writePart(`commands-${name}`, section);
  } catch (error) {
    // The other parts are still worth their minutes.
    console.error(`${name} was not measured: ${messageOf(error)}`);
    process.exitCode = 1;
  }
if (flags.files === undefined) rmSync(folder, { recursive: true });
