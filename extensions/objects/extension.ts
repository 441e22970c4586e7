// Tests sets, counters, queues, locks, banks and buckets.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "objects",
} satisfies Extension;
