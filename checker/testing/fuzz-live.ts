// The check of a growing history against brute force and the batch check, for as long as one likes.
//   npm run fuzz -- live [histories, default 200000] [first seed, default 0]
// Ends with a count, or at the first disagreement with its seed.
import { compareWhileGrowing } from "./growing-case.js";

const [count = 200_000, first = 0] = process.argv.slice(2).map(Number);
if (!(count >= 1) || !Number.isInteger(first)) throw new Error("usage: npm run fuzz -- live [histories] [first seed]");

const seen = { histories: 0, wrong: 0 };
for (let seed = first; seed < first + count; seed++) {
  if (compareWhileGrowing(seed)) seen.wrong += 1;
  seen.histories += 1;
  if (seen.histories % 10_000 === 0) console.log(JSON.stringify(seen));
}
console.log(`no disagreement: ${JSON.stringify(seen)}`);
