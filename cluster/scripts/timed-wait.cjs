// Prints how many reads one timed wait causes under libfaketime.
// `Atomics.wait` waits on a condition variable with the monotonic clock, as Java does. If that returns
// at once, it waits again and again, and each time the library reads its file.
const fs = require("node:fs");
const reads = () => (fs.existsSync("/proc/self/io") ? /syscr: (\d+)/.exec(fs.readFileSync("/proc/self/io"))[1] : 0);
const before = reads();
Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
console.log(reads() - before);
