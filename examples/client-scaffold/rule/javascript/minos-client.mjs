// A client with a rule of its own, for Minos (docs/applications.md#a-rule-of-your-own). As an example, the rule is that no seat is sold twice.
import { fillIn, serve } from "./minos.mjs";

async function connect(_server) {
  // TODO: Return a new connection to server.host. Set server.timeoutMs as its time-out, and turn off retries and redirects.
  fillIn("connect()");
}

async function book(_connection, _key, _seat) {
  // TODO: Replace this by the operations of your application. Return its answer, such as whether the seat was sold.
  // Throw `Refused` of minos.mjs only if the operation certainly did not happen.
  fillIn("book()");
}

function draw({ count, random }) {
  // Operations that follow each other want the same few seats, so that they compete.
  return { f: "book", input: Math.floor(count / 20) + random(3) };
}

function judge(history, check) {
  // TODO: Replace this by your rule. An operation whose outcome is "info" may or may not have happened.
  const firstSales = new Map();
  for (const sale of history.filter(({ f, outcome, output }) => f === "book" && outcome === "ok" && output)) {
    const seat = `Seat ${sale.input} of ${sale.key}`;
    const first = firstSales.get(seat) ?? sale;
    firstSales.set(seat, first);
    check(first === sale, "sold twice", `${seat} was sold twice.`, first, sale);
  }
}

// TODO: To notice lost data, add a function that reads what a key holds, and name it as in `reads: ["tickets"]`.
// Minos calls it after faults and at the end of the run, and judge() sees its answers.
await serve({ connect, functions: { book }, draw, judge });
