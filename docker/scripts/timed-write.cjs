// Times a write and its sync. It runs in the node's container.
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
