// Declares the rows of `npm run bench -- rates`. A row measures how often drawn faults give a result, such as the find
// of a planted bug. Its file is called NAME.rates.test.ts, and lies beside the programs that it runs.
import { appendFileSync } from "node:fs";
import { test } from "vitest";

/** One line of the file that MINOS_RATES_FILE names. */
export interface Attempt {
  readonly name: string;
  readonly isHit: boolean;
}

const seeds = Array.from({ length: Number(process.env["MINOS_RATES_SEEDS"] ?? 1) }, (_, index) => String(index + 1));
/** The time-out only ends an attempt that hangs. */
const timeout = 2_400_000;

/**
 * Calls `attempt` once for each seed. That function returns whether the run had the luck that `name` describes. Whatever
 * must hold with any luck, such as the absence of a false accusation, it asserts as a test does.
 * The recorded rate is kept under `name`, so no two rows may have the same one.
 */
export function measureRate(name: string, attempt: (seed: string) => Promise<boolean>): void {
  test.for(seeds)(`${name}, with seed %s`, { timeout }, async (seed) => {
    const line: Attempt = { name, isHit: await attempt(seed) };

    const file = process.env["MINOS_RATES_FILE"];
    if (file !== undefined) appendFileSync(file, `${JSON.stringify(line)}\n`);
  });
}
