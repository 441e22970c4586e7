// A valid and a faulty history for each model of this extension, for the suite in test/conformance/.
import { write, setOf, counterOf, type Samples } from "../../../test/conformance/sample.js";

export const samples: Samples = {
  echo: { valid: [write("echo", "a", "a")], faulty: [write("echo", "a", "b")], answersData: true },
  "eventual-set": { ...setOf("broadcast", "get"), converges: true },
  "eventual-counter": { ...counterOf("add", "get"), converges: true },
};
