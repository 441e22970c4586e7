// The workload `lifecycle`. Most workloads only write and read, but much of a system's code deals with the end of data,
// and with the objects that hold it. Here each key is such an object, a bucket. load.ts leads the buckets through their
// lives, and extensions/objects/checkers/lifecycle.ts judges them.
import { anyAnswer } from "../../../../checker/index.js";
import { objectModels } from "../../checkers/index.js";
import type { JsonValue } from "../../../../history/index.js";
import {
  declareFunctions,
  generatedWorkload,
  returns,
  shapeOptions,
  share,
  TaskLoad,
  unlessAnswer,
  wholeNumber,
  withoutStaleReads,
  type Workload,
} from "../../../../workloads/index.js";
import { BucketLives, listingOf } from "./load.js";

const { reads, signatures } = declareFunctions({
  "bucket-put": { effect: anyAnswer },
  "bucket-put-expiring": { effect: anyAnswer },
  "bucket-remove": { effect: anyAnswer },
  "bucket-list": { reads: true, effect: returns("an entry") },
  "bucket-create": { effect: unlessAnswer(false, "created a bucket") },
  "bucket-change": { effect: anyAnswer },
  "bucket-resize": { effect: anyAnswer },
  "bucket-clear": { effect: unlessAnswer(false, "emptied a bucket") },
  "bucket-drop": { effect: unlessAnswer(false, "dropped a bucket") },
});

/** A client needs these functions. The load calls each of the others only if the client has it. */
const functions = ["bucket-put", "bucket-remove", "bucket-list", "bucket-drop"];

const readsOf = (keys: readonly JsonValue[]) => keys.map(listingOf);

export const lifecycle: Workload = generatedWorkload(
  {
    name: "lifecycle",
    listing: { place: 230 },
    description:
      "Each key is a bucket of entries, such as a table, a stream or a prefix. Clients put, remove and list entries, " +
      "and drop buckets and use their names again. If the client has [further functions](clients.md#buckets), " +
      "buckets are also created, changed, resized and emptied, and entries expire, are extended and become " +
      "permanent. [The model](models.md#the-life-of-data) says what the system must guarantee.",
    checker: objectModels.lifecycle.checker,
    functions,
    reads,
    signatures,
    readsOf,
    overwrites: ["bucket-clear", "bucket-drop"],
    createsKeys: true,
    dependsOnAnswers: true,
    prefers: { keys: 4 },
    requirementsBeyond: {
      mean_concurrency: "an entry that vanishes or returns shows without concurrent operations",
      ...withoutStaleReads(),
    },
  },
  [
    share("read_share", 0.4, "share of the clients' turns in which they only read"),
    wholeNumber(
      "change_every_ms",
      500,
      [10, 3_600_000],
      "how often some bucket is changed, resized, emptied or dropped",
    ),
    wholeNumber("ttl_ms", 4000, [100, 3_600_000], "the time to live of the entries that expire"),
    ...shapeOptions,
  ],
  (context) => {
    const readKeys = new Set<string>();
    const readShare = context.numberOption("read_share");
    return {
      load: new TaskLoad((random) => new BucketLives(context, random, readKeys), context, "lifecycle", readShare),
      keys: () => [...readKeys],
      declared: {
        functions,
        reads,
        get finalReads() {
          return readsOf([...readKeys]);
        },
      },
    };
  },
);
