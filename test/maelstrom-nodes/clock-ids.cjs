// A node for unique-ids that makes each id of its name and a clock. The argument names the clock.
const { createInterface } = require("node:readline");

const startedMs = Date.now();
let count = 0;
const clocks = {
  // These are correct: a real node is too slow to read the same value twice.
  microseconds: () => process.hrtime.bigint() / 1000n,
  performance: () => Math.floor((performance.timeOrigin + performance.now()) * 1000),
  "start-and-count": () => {
    count += 1;
    return `${Math.floor(startedMs / 10)}-${count}`;
  },
  // This is wrong: two requests can arrive within a millisecond.
  milliseconds: () => Date.now(),
};

createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, dest, body } = JSON.parse(line);
  const fields = body.type === "generate" ? { id: `${dest}-${clocks[process.argv[2]]()}` } : {};
  const reply = { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields };
  console.log(JSON.stringify({ src: dest, dest: src, body: reply }));
});
