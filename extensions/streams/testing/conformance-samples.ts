// A valid and a faulty history for each model of this extension, for the suite in test/conformance/.
import { write, final, other, type Sample, type Samples } from "../../../test/conformance/sample.js";

function log(): Sample {
  const sends = [write("send", 11, 0), write("send", 12, 1), write("send", 13, 2)];
  const poll = (...offsets: readonly number[]) =>
    final(
      "poll",
      offsets.map((offset) => [offset, 11 + offset]),
      [],
      0,
    );
  return { valid: [...sends, poll(0, 1, 2)], faulty: [...sends, poll(0, 2)] };
}

function watch(): Sample {
  const before = [
    other("watch", { watcher: 1, from: 1 }),
    ...[1, 2].map((value) => write("put-entry", { name: "e", value }, value)),
  ];
  const events = (...revisions: readonly number[]) =>
    final("events", { events: revisions.map((revision) => [revision, "e", revision]) }, { events: [] }, { watcher: 1 });
  return { valid: [...before, events(1, 2)], faulty: [...before, events(2)] };
}

export const samples: Samples = {
  "offset-log": log(),
  watch: watch(),
};
