// A worker thread of cluster/real/os/proc.ts, which searches the kernel's tables of TCP sockets, such as /proc/net/tcp.
// Each message is a list of regular expressions. The answer has, for each of them, the first row that matches or null.
const { closeSync, existsSync, openSync, readSync } = require("node:fs");
const { parentPort, workerData } = require("node:worker_threads");

const tables = workerData.filter(existsSync);
// The kernel walks its hash table of sockets until it has filled a read. So small reads let a search end early.
const buffer = Buffer.alloc(600);

/** Reads one table, and fills in the `rows` that are still null. Stops as soon as none is left. */
function searchTable(table, patterns, rows) {
  const file = openSync(table, "r");
  let partialLine = "";

  while (rows.includes(null)) {
    const length = readSync(file, buffer);
    if (length === 0) break;
    const lines = (partialLine + buffer.toString("latin1", 0, length)).split("\n");
    partialLine = lines.pop();

    for (const [index, pattern] of patterns.entries()) rows[index] ??= lines.find((line) => pattern.test(line)) ?? null;
  }
  closeSync(file);
}

parentPort.on("message", (patterns) => {
  const rows = patterns.map(() => null);

  // Each table is read up to three times, because the kernel may skip a row of a table that is changing.
  for (const table of [...tables, ...tables, ...tables]) {
    if (!rows.includes(null)) break;
    searchTable(table, patterns, rows);
  }
  parentPort.postMessage(rows, []);
});
