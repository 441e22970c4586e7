// Keeps its state in memory, and is correct without kills. Its only file is a log for debugging, which it begins anew.
const fs = require("node:fs");
const serve = require("./primary.cjs");

if (fs.existsSync("debug.log")) fs.unlinkSync("debug.log");
fs.appendFileSync("debug.log", "started\n");
serve();
