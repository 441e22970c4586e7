// Judges a history that no search can judge, in a process of its own whose heap is small. For
// budget.local.nightly.test.ts.
//   judge-exponential.ts <size> <configuration-sets | wing-gong> <time in ms>
import { decide } from "../decide.js";
import { exponentialHistory } from "./exponential.js";

const [size, engine, timeMs] = process.argv.slice(2);
const operations = exponentialHistory(Number(size));
// More than the process may have: it must notice that by itself.
const budget = { timeMs: Number(timeMs), memoryMb: 100_000, configurations: Number.MAX_SAFE_INTEGER };
if (engine === "configuration-sets" || engine === "wing-gong") {
  const { valid, reason } = decide(operations, "cas-register", { initial: 0, engine, budget });
  console.log(JSON.stringify({ valid, reason }));
}
