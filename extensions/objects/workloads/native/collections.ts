// The native forms of the workloads `set`, `counter` and `unique-ids`. They call a system's own functions for these
// objects, such as `set-add`, and do not build the objects by cas. form.ts decides which form runs.
import { anyAnswer } from "../../../../checker/index.js";
import { objectModels } from "../../checkers/index.js";
import { keySuccessors, once, plainWrite, returns, share, wholeNumber } from "../../../../workloads/index.js";
import { nativeForm } from "./native-workload.js";

export const nativeSet = nativeForm({
  name: "set",
  description: "Clients add unique numbers to the system's own sets, and read whole sets.",
  checker: objectModels.nativeSet.checker,
  functions: {
    "set-add": plainWrite("set-add"),
    "set-get": {
      reads: true,
      effect: returns("an element"),
      answer: (output, written) => written.problemOfList(output ?? []),
    },
  },
  probe: { function: "set-get" },
  readShare: 0.4,
  createsKeys: true,
  options: [
    wholeNumber("max_elements", 200, [1, 100_000], "number of elements after which a new key replaces the old one"),
  ],
  writer({ keys, options, inUse, finalKeys, numberOption }) {
    const successorOf = keySuccessors(keys, options);
    const sizes = new Map<string, number>();
    let lastElement = 0;

    return (key) => {
      lastElement += 1;
      return {
        first: { function: "set-add", key, input: lastElement },
        after({ outcome }) {
          if (outcome !== "ok") return null;

          finalKeys.add(key);
          const size = (sizes.get(key) ?? 0) + 1;
          sizes.set(key, size);
          // A full set gets no more operations: a new key takes its place.
          if (size === numberOption("max_elements")) inUse[inUse.indexOf(key)] = successorOf(key);
          return null;
        },
      };
    };
  },
});

export const nativeCounter = nativeForm({
  name: "counter",
  description:
    "Clients add to the system's own counters, and read them. By default they always add 1, because Minos can " +
    "[judge equal amounts exactly](models.md#collections).",
  checker: objectModels.nativeCounter.checker,
  functions: { "counter-add": { effect: anyAnswer }, "counter-get": { reads: true, effect: anyAnswer } },
  probe: { function: "counter-get" },
  readShare: 0.35,
  options: [
    share("subtract_share", 0, "share of changes that subtract"),
    wholeNumber("max_amount", 1, [1, 1000], "the largest amount of one change"),
  ],
  writer({ random, numberOption }) {
    return (key) => {
      const sign = random.chance(numberOption("subtract_share")) ? -1 : 1;
      const amount = random.integer(1, numberOption("max_amount"));
      return once("counter-add", sign * amount, key);
    };
  },
});

export const nativeIds = nativeForm({
  name: "unique-ids",
  description: "Clients ask the system for new ids. The ids must differ, but they need not rise.",
  checker: objectModels.uniqueIds.checker,
  functions: { generate: { effect: anyAnswer } },
  probe: { function: "generate" },
  prefers: { keys: 4 },
  options: [],
  writer: () => (key) => once("generate", null, key),
});
