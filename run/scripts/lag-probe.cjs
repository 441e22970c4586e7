// The thread of run/execute/real/lag-monitor.ts. It sends the time every `workerData` milliseconds, and the runner
// measures how long the message waits. It sleeps in `Atomics.wait` on a value that never changes, which is finer than a
// timer.
const { parentPort, workerData } = require("node:worker_threads");
const never = new Int32Array(new SharedArrayBuffer(4));
for (;;) {
  Atomics.wait(never, 0, 0, workerData);
  parentPort.postMessage(process.hrtime.bigint(), []);
}
