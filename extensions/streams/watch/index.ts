// The workload `watch` tests streams of changes, such as the watches of etcd. Each key is a directory of entries.
// Writers put and delete entries, and get a revision for each change. Watchers must receive every change, once and in
// order.
//
// This file declares the functions and the options. load.ts and final-watches.ts generate the operations, checker.ts
// judges them, and docs/models.md says what a client must answer.
import { anyAnswer, type Effect } from "../../../checker/index.js";
import { firstProblem } from "../../../cluster/index.js";
import { fieldOf, type Operation } from "../../../history/index.js";
import {
  declareFunctions,
  generatedWorkload,
  nearest,
  precedes,
  rowsIn,
  shapeOptions,
  share,
  unlessAnswer,
  wholeNumber,
  withoutStaleReads,
  type Workload,
} from "../../../workloads/index.js";
import { orderedWatches } from "./checker.js";
import { Directory } from "./directory.js";
import { finalWatches } from "./final-watches.js";
import { WatchLoad } from "./load.js";
import { Watchers } from "./watchers.js";

/**
 * The effect (effects.ts) of `delete-entry`. A delete may rightly find nothing. So it is expected to delete something
 * only if the last change of its entry was an acknowledged put.
 */
const deletes: Effect = {
  ...unlessAnswer(null, "deleted an entry"),
  wasDue(deletion, operations) {
    const mayHaveChanged = ({ input, outcome, output }: Operation): boolean =>
      fieldOf(input, "name") === fieldOf(deletion.input, "name") && (outcome === "info" || output !== null);
    const last = nearest(deletion, operations, -1, mayHaveChanged);
    return deletion.outcome === "ok" && precedes(last, deletion) && last.function === "put-entry";
  },
  enoughCalls: 3,
};

const { functions, reads, signatures } = declareFunctions({
  "put-entry": { effect: anyAnswer, stores: (input) => [fieldOf(input, "value") ?? null] },
  "delete-entry": { effect: deletes, stores: () => [] },
  // A client library may open a watcher without waiting for its node. `buffered` allows such a success while the node
  // is down.
  watch: { reads: true, effect: anyAnswer, buffered: true },
  events: {
    reads: true,
    effect: { did: "returned an event", isIn: ({ output }) => rowsIn(fieldOf(output, "events") ?? output).length > 0 },
    buffered: true,
    answer(output, { key, isKnown, problemOfValue }) {
      const events = isKnown ? rowsIn(fieldOf(output, "events")) : [];
      return firstProblem(events, ([, name, value = null]) => {
        // A client stores an entry under a path that includes the key, and may forget to strip it from the event.
        const containsKey = typeof name === "string" && typeof key === "string" && name.includes(key);
        return containsKey ? "but the name in an event must not contain the key" : problemOfValue(value);
      });
    },
  },
});

const generated = generatedWorkload(
  {
    name: "watch",
    listing: { place: 150 },
    description:
      "This workload tests that watchers get each change once and in order. Each key is a directory. Clients put " +
      "and delete its entries, and each change gets a revision number. Watchers start at old, present and future " +
      "revisions, and resume on other nodes. [The model](models.md#watches) says what a client must answer.",
    checker: orderedWatches,
    functions,
    reads,
    signatures,
    prefers: { keys: 1 },
    requirementsBeyond: {
      mean_concurrency: "a watcher stays open between its operations",
      ...withoutStaleReads("a watcher sees each change, so no later write hides one"),
    },
  },
  [
    share("watch_share", 0.6, "share of operations that open a watcher or fetch its events"),
    share("resume_share", 0.4, "share of watchers that go on where a watcher of another node has ended"),
    share("future_share", 0.15, "share of the other watchers that start at a future revision"),
    wholeNumber(
      "watcher_answers",
      40,
      [1, 10_000],
      "a short-lived watcher ends after at most this many answers with events",
    ),
    ...shapeOptions,
  ],
  (loadContext) => {
    const directories = loadContext.keys.map((key) => new Directory(key));
    const watchers = new Watchers();
    return {
      load: new WatchLoad(loadContext, directories, watchers),
      finalReads: (boundMs, without) => finalWatches(loadContext.options, { directories, watchers }, boundMs, without),
      // The list of final reads is empty, because the final reads depend on the answers and cannot be listed here.
      // checker.ts requires instead that the final watchers reach the last change.
      // The reads are `passive`, which means that their success does not show a working system: a client answers
      // `events` from its own buffer, and a node needs no majority to accept a watcher.
      declared: { functions, reads, passive: reads, finalReads: [] },
    };
  },
);

export const watch: Workload = {
  ...generated,
  problems(options) {
    const minConcurrency = 2 * options.nodes.length;
    const tooFew = `the watch workload needs a watcher and a writer on each node: give it --concurrency ${minConcurrency} or more`;
    return [...generated.problems(options), ...(options.concurrency < minConcurrency ? [tooFew] : [])];
  },
};
