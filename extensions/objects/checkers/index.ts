// The checkers that judge an object, such as a bank or a lease, by rules of its own. Each works on the history of a
// run, and also on a file that `minos check` reads.
import { bank, bankWithOverdraft } from "./bank.js";
import { nativeCounter, nativeSet } from "./collections.js";
import { lease } from "./lease.js";
import { lifecycle } from "./lifecycle.js";
import { setFull } from "./set-full.js";
import { totalQueue } from "./total-queue.js";
import { uniqueIds } from "./unique-ids.js";
import { monotonicReads, validateMonotonicOperation } from "./monotonic.js";
import { atLeastOnceQueue, validateDeliveryOperation } from "./delivery.js";

export const objectModels = {
  atLeastOnceQueue: { checker: atLeastOnceQueue, validate: validateDeliveryOperation },
  monotonic: { checker: monotonicReads, validate: validateMonotonicOperation },
  bank,
  bankWithOverdraft,
  lease,
  lifecycle,
  nativeCounter,
  nativeSet,
  setFull,
  totalQueue,
  uniqueIds,
};
