// Shows without Minos what a hunt finds in the store without planted bugs: if LevelDB cannot open its log at a start, it ignores
// the error, and deletes the log with its synced writes. The option `paranoid_checks` would prevent that, but the binding lacks it.
import { chmodSync, globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClassicLevel } from "classic-level";

// Root could open the log in spite of its mode.
if (process.geteuid() === 0) process.seteuid(65_534);

const folder = mkdtempSync(join(tmpdir(), "leveldb-"));
const database = new ClassicLevel(folder);
await database.put("key", "synced", { sync: true });
await database.close();

for (const log of globSync(join(folder, "*.log"))) chmodSync(log, 0);
await database.open();
console.log(`after a start that could not open the log, the value is ${await database.get("key")}`);

await database.close();
rmSync(folder, { recursive: true });
