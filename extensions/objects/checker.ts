// What the package `minos-checker` has of this extension: the sequential models, and the check of sets by element.
import type { Extension } from "../../library/extension.js";
import { counter } from "./models/counter.js";
import { mutex } from "./models/mutex.js";
import { queue, unorderedQueue } from "./models/queue.js";
import { set } from "./models/set.js";

export { checkSet } from "./checkers/set.js";

export const piece = { name: "objects", models: [set, counter, mutex, queue, unorderedQueue] } satisfies Extension;
