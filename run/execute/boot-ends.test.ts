// Shows which ends during a boot make a suspect, both if the boot succeeds and if it fails.
import { expect, test } from "vitest";
import { ClientFailed, EndedAtBoot, nodeName, SystemFailed, type ClusterEvent } from "../../cluster/index.js";
import { BootEnds } from "./boot-ends.js";

const node = nodeName("n1");
const exit = { type: "exited", node, code: 1, signal: null, expected: false, logTail: [] } as const;
const worker = { type: "panic", node, line: "x", process: { program: "db", code: 1, signal: null } } as const;
const mistake = { ...worker, cause: "mistake" } as const;

function endsOf(...events: readonly ClusterEvent[]): BootEnds {
  const ends = new BootEnds();
  for (const event of events) ends.see(event);
  return ends;
}

test.for<[string, ClusterEvent, boolean]>([
  ["a mistake of a process is kept", mistake, true],
  ["a fatal signal of the node is kept", { ...exit, code: 139 }, true],
  ["a mistake that matches a crash pattern is kept", { type: "panic", node, line: "KeyError: 3" }, true],
  ["an exception with which a program gives up is ordinary", { ...worker, cause: "error" }, false],
  [
    "a shell's report of a probe is ordinary",
    { type: "panic", node, line: "Illegal instruction", cause: "mistake" },
    false,
  ],
  [
    "an exception about a lack of memory that Minos has not seen is kept",
    { ...worker, cause: "error", unknown: { cause: "unexplained-end", why: "its log speaks of a lack of memory" } },
    true,
  ],
  ["a bare exit code is ordinary", exit, false],
  ["a mistake on a full disk is excused", { ...mistake, unknown: { cause: "disk-full", why: "no room" } }, false],
])("if the boot succeeds, %s", ([, event, isKept]) => {
  expect(endsOf(event).crashes.map(({ unknown }) => unknown?.cause)).toEqual(isKept ? ["unexplained-end"] : []);
});

const tooSlow = new SystemFailed("n1 was not ready");
const ended = new EndedAtBoot("n1 ended while it booted");
const portTaken = { type: "notice", detail: "a port was taken", cause: "test-failed" } as const;

test.for<[string, Error, readonly ClusterEvent[], boolean]>([
  ["a boot that is only slow is no death", tooSlow, [{ ...exit, expected: true }], false],
  ["a time-out after the crash of a process is a death", tooSlow, [mistake], true],
  ["a time-out after the exit of a ready node is a death", tooSlow, [exit], true],
  ["a line about memory excuses no death", ended, [{ ...exit, unknown: { cause: "unexplained-end", why: "" } }], true],
  ["a machine without memory excuses it", ended, [{ ...exit, unknown: { cause: "out-of-memory", why: "" } }], false],
  ["another program at the node's port excuses it", ended, [exit, portTaken], false],
  ["the mistake of a client stays its own", new ClientFailed("no answer"), [exit], false],
])("if the boot fails, %s", ([, error, events, isDeath]) => {
  const explained = endsOf(...events).explain(error);

  expect(explained).toBeInstanceOf(SystemFailed);
  expect(explained instanceof EndedAtBoot).toBe(isDeath);
});
