// A thread that sends the time every `workerData` milliseconds. `Atomics.wait` is finer than timers.
const { parentPort, workerData } = require("node:worker_threads");
const never = new Int32Array(new SharedArrayBuffer(4));
for (;;) {
  Atomics.wait(never, 0, 0, workerData);
  parentPort.postMessage(process.hrtime.bigint(), []);
}
