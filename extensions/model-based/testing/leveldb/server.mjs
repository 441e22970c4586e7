// Tables in LevelDB. Arguments: FOLDER HOST:PORT… The variable BUGS names the planted bugs, with commas between them:
//
//   lost-sync     a write that asks for a sync gets none
//   split-batch   a batch is written as one change after the other
import { ClassicLevel } from "classic-level";
import { serve } from "../json-lines.mjs";

const [folder, ...addresses] = process.argv.slice(2);
const bugs = new Set(process.env.BUGS?.split(","));

const database = new ClassicLevel(folder, { valueEncoding: "json" });
await database.open();

async function write(table, changes, sync) {
  const operations = changes.map(([name, value]) => ({
    type: value === null ? "del" : "put",
    key: `${table}/${name}`,
    value,
  }));

  const batches = bugs.has("split-batch") ? operations.map((operation) => [operation]) : [operations];
  for (const batch of batches) await database.batch(batch, { sync: sync && !bugs.has("lost-sync") });
}

async function scan(table) {
  const entries = await database.iterator({ gt: `${table}/`, lt: `${table}0` }).all();
  return Object.fromEntries(entries.map(([key, value]) => [key.slice(table.length + 1), value]));
}

// An error of the disk ends the server, because LevelDB must be opened again before it can be trusted.
serve(addresses, ({ function: name, key, input }) => {
  if (name === "ping") return null;
  return name === "scan" ? scan(key) : write(key, input, name === "write-and-sync");
});
