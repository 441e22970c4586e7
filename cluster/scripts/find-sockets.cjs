// A thread that finds the row for each pattern in the kernel's tables of sockets.
//
// The kernel walks its whole hash table to fill a read, so small reads let the search end early.
// It reads up to three times, because the kernel may skip a row of a table that changes.
const { closeSync, existsSync, openSync, readSync } = require("node:fs");
const { parentPort, workerData } = require("node:worker_threads");
const tables = workerData.filter(existsSync);
const buffer = Buffer.alloc(600);
parentPort.on("message", (patterns) => {
  const rows = patterns.map(() => null);
  for (const table of [...tables, ...tables, ...tables]) {
    if (!rows.includes(null)) break;
    const file = openSync(table, "r");
    for (let rest = "", length; rows.includes(null) && (length = readSync(file, buffer)) > 0;) {
      const lines = (rest + buffer.toString("latin1", 0, length)).split("\n");
      rest = lines.pop();
      for (const [index, pattern] of patterns.entries())
        rows[index] ??= lines.find((line) => pattern.test(line)) ?? null;
    }
    closeSync(file);
  }
  parentPort.postMessage(rows, []);
});
