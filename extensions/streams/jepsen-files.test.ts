// What `minos check` says about logs and watches in Jepsen's format.
import { test } from "vitest";
import { expectCheckSays, type CheckedSteps } from "../formats/testing/check-steps.js";

const puts = ['put-entry|{:name "a" :value 7}|1', 'put-entry|{:name "a" :value 8}|2'];
const watcher = (number: number, from: number, answer: string) => [
  `watch|{:watcher ${number} :from ${from}}`,
  `events|{:watcher ${number}}|{:events ${answer}}`,
];
const lateWatcher = watcher(1, 2, '[[2 "a" 8]]');
const compacted = watcher(2, 1, "[] :oldest 2");

test.each<CheckedSteps>([
  ["log", "a whole number from 0", 2, ["send|7|-1", "send|8|-1"]],
  ["watch", "2 of 2 changes", 0, [...puts, ...watcher(1, 1, '[[1 "a" 7] [2 "a" 8]]')]],
  ["watch", "no watcher received 1 of the acknowledged changes", 0, [...puts, ...lateWatcher]],
  ["watch", "no watcher covered revision 1", 2, [...puts, ...watcher(2, 1, "[]"), ...lateWatcher]],
  ["watch", "1 of 2 changes", 0, [...puts, ...compacted, ...lateWatcher]],
  ["watch", "no watcher received", 2, [...puts.with(1, `${puts[1]}|info`), ...compacted, ...lateWatcher]],
])('--model %s says "%s"', expectCheckSays);
