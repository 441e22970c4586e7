// Runs `minos check` on the small histories in test/histories of watches.
import { testSmallHistories } from "../../formats/testing/small-histories.js";

testSmallHistories("streams");
