import { writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

await setTimeout(1);
writeSync(1, `${Math.floor(Date.now() / 1000)}\n`);
await setTimeout(900);
writeSync(1, "setTimeout\n");
Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 900);
writeSync(1, "Atomics.wait\n");
