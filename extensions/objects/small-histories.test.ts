// Runs `minos check` on the small histories in test/histories of sets, counters, locks, queues and other objects.
import { testSmallHistories } from "../formats/testing/small-histories.js";

testSmallHistories("objects");
