// The nodes in maelstrom-nodes/ get the verdict of Maelstrom, or a stricter one that says so.
// The tests in maelstrom/ prove each rule without a process.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { mistaken } from "./testing/mistakes.js";
import { documentOf, minos, temporaryFolder } from "../../test/testing/minos.js";

async function run(program: string, args: string) {
  const cwd = temporaryFolder();
  const ended = await minos(["maelstrom", "--program", program, ...`${args} --seed 1 --json`.split(" ")], { cwd });
  const { summary, directory } = documentOf(ended) as { summary: string; directory: string };
  return { ...ended, summary, check: () => minos(["check", directory], { cwd }) };
}

const node = (name: string): string => resolve(`test/maelstrom-nodes/${name}.mjs`);
const challenge6b = "--nodes 2 --concurrency 2n --time-limit 20 --rate 1000 --consistency read-uncommitted";

test.each([
  // Eight nodes ask seq-kv for the last additions of n0, and it shows each of them an old value most of the time.
  ["seq-counter", "-w g-counter --nodes 9 --rate 300 --time-limit 2", /acknowledged additions make/],
  [
    "same-value",
    "-w lin-kv --nodes 2 --concurrency 2n --time-limit 5 --rate 200",
    /^(?!.*Typical cause: a node answers from)/,
  ],
  ["dirty-writes", `-w txn-rw-register ${challenge6b}`, /A cycle of writes/],
  ["gives-up", "-w broadcast --nodes 5 --time-limit 20 --rate 10 --nemesis partition", /must be sent again/],
  ["extra-field", "-w broadcast --nodes 1", /must not have the field "message"/],
  ["odd-total", "-w g-counter --nodes 1", /in full or not at all/],
  ["add-twice", "-w g-set --nodes 1", /stricter than Maelstrom here: Maelstrom adds each element only once/],
  ["counter-ids", "-w unique-ids --nodes 1 --nemesis kill", /must never repeat an id/],
])("%s with %s is a violation, also in its stored history", async (name, args, message) => {
  const { code, summary, check } = await run(node(name), args);
  expect([code, summary, (await check()).code]).toEqual([1, expect.stringMatching(message), 1]);
});

test.each([
  [node("lagging-log"), "-w kafka --nodes 2 --concurrency 2n --max-writes-per-key 10000000"],
  [`${mistaken("txn-list-append")} fixed`, "-w txn-list-append --time-limit 10 --nodes 2 --rate 1"],
])("%s with %s is valid", async (program, args) => {
  const { code, summary } = await run(program, args);
  expect([code, summary]).toEqual([0, expect.stringMatching(/^Valid/)]);
});

test("a single node is valid under --nemesis partition, with a warning and without a fault", async () => {
  const { code, summary, out } = await run(node("counter-ids"), "-w unique-ids --nodes 1 --nemesis partition");
  expect([code, summary, out]).toEqual([
    0,
    expect.not.stringContaining("fault"),
    expect.stringContaining("asks for network faults, but none was injected"),
  ]);
});

test("a node that fills the services ends its run", async () => {
  const { code, summary } = await run(node("hoarder"), "-w echo --nodes 1 --service-memory 0.001");
  expect([code, summary]).toEqual([2, expect.stringContaining("the services hold more than 0.001 MiB")]);
});
