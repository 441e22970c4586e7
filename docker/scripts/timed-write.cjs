// Takes a path and a number of bytes, and prints how long writing and syncing them takes. Minos runs this in a node's
// container, to confirm that the node's disk is slow.
const fs = require("node:fs");

const [path, bytes] = process.argv.slice(1);
const file = fs.openSync(path, "w");

const began = process.hrtime.bigint();
fs.writeSync(file, Buffer.alloc(Number(bytes), 1));
fs.fdatasyncSync(file);
const tookMs = Number(process.hrtime.bigint() - began) / 1e6;

fs.closeSync(file);
fs.rmSync(path);
console.log(JSON.stringify({ tookMs }));
