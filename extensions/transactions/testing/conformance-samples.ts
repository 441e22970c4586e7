// A valid and a faulty history for each model of this extension, for the suite in test/conformance/.
import type { JsonValue } from "../../../history/index.js";
import { write, final, type Sample, type Samples } from "../../../test/conformance/sample.js";

function transactions(action: string, [all, stale, empty]: readonly [JsonValue, JsonValue, JsonValue]): Sample {
  const writes = [1, 2].map((value) => write("transaction", [[action, 7, value]], [[action, 7, value]]));
  const read = (value: JsonValue) => final("transaction", [["r", 7, value]], [["r", 7, empty]], [["r", 7, null]]);
  return { valid: [...writes, read(all)], faulty: [...writes, read(stale)], searches: true };
}

export const samples: Samples = {
  "list-append": transactions("append", [[1, 2], [1], []]),
  "rw-register": transactions("w", [2, 1, null]),
};
