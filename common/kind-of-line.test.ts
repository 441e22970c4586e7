// The kind of a log line leaves out all that varies.
import { expect, test } from "vitest";
import { kindOfLine } from "./kind-of-line.js";

test.each([
  ['{"level":"info","ts":"2026-01-02","msg":"8e9e05c52164694d became leader at term 2"}', "became leader at term"],
  [
    '{"t":{"$date":"2026-01-02"},"s":"I","msg":"Member is in new state","attr":{"x":"a b c"}}',
    "Member is in new state",
  ],
  ['time="2026-01-02" level=info msg="lost \\"n1\\" again" peer=n1', "lost again"],
  ["INFO Learner - Getting a diff from the leader 0x70000025d", "INFO Learner Getting diff from the leader"],
  ["[71] 2026/01/02 10:00:00.1 [WRN] RAFT [yrzKKRBu - S-R3F-abcDEFgh] Resetting state", "WRN RAFT Resetting state"],
  ["2026-01-02 10:00:00 UTC [71] LOG:  redo starts at 0/3000028", "LOG redo starts at"],
  ["[2026-01-02 10:00:00,1] INFO Created topic id qWeRtYuIoPasDfGhJkLzXc (kafka.log.Log)", "INFO Created topic id"],
  [
    "2026-01-02 10:00:00 [info] <0.71.0> queue 'jobs' in vhost '/': detected leader",
    "info queue in vhost detected leader",
  ],
  ["10:00:00.1 * Replica deadbeef asks", "Replica asks"],
  ["\tat java.io.DataInputStream.readInt(DataInputStream.java:386)", ""],
])("the kind of %s is '%s'", (line, kind) => {
  expect(kindOfLine(line)).toBe(kind);
});
