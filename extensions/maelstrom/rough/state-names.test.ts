// In real time, only a name can show that a program keeps state.
import { expect, test } from "vitest";
import { isNamedAsState } from "./state-names.js";

test("only a name that speaks of state brings kills", () => {
  const ofState = ["raft.jsonl", "state-n0.json", "data/n0.json", "000001.wal", "node.db"];
  const others = ["events.jsonl", "out.txt", "raft.log", "state-dump.json", "terminal.txt", "data/node.pid"];
  expect([...ofState, ...others].filter(isNamedAsState)).toEqual(ofState);
});
