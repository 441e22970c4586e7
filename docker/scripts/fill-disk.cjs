// Takes an action and a directory. "fill" fills the directory's file system with one large file, "empty" removes that
// file, and "measure" changes nothing. Afterwards, the script prints the free and the total space as JSON.
const fs = require("node:fs");
const [action, directory] = process.argv.slice(1);
const filler = directory + "/.minos-filler";

if (action === "fill") {
  // The node may have put a link at this path, and all nodes' disks are mounted here. So no link is followed.
  const { O_WRONLY, O_CREAT, O_APPEND, O_NOFOLLOW } = fs.constants;
  const file = fs.openSync(filler, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW);
  // Each write that does not fit halves the size, until not even one byte fits.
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
if (action === "empty") fs.rmSync(filler, { force: true });

const { bavail, blocks, bsize } = fs.statfsSync(directory);
console.log(JSON.stringify({ freeBytes: bavail * bsize, totalBytes: blocks * bsize }));
