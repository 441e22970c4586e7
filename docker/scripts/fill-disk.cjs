// Takes "fill", "empty" or "measure", and a directory. Prints the space of its file system afterwards.
const fs = require("node:fs");
const [what, directory] = process.argv.slice(1);
const filler = directory + "/.minos-filler";
if (what === "fill") {
  const file = fs.openSync(filler, "a");
  for (let bytes = 1 << 20; bytes >= 1;) {
    try {
      fs.writeSync(file, Buffer.alloc(bytes));
    } catch (error) {
      if (error.code !== "ENOSPC") throw error;
      bytes = Math.floor(bytes / 2);
    }
  }
  fs.closeSync(file);
}
if (what === "empty") fs.rmSync(filler, { force: true });
const { bavail, blocks, bsize } = fs.statfsSync(directory);
console.log(JSON.stringify({ freeBytes: bavail * bsize, totalBytes: blocks * bsize }));
