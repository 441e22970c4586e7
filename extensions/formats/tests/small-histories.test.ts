// Runs `minos check` on the small histories in test/histories that need no model of another extension.
import { testSmallHistories } from "../testing/small-histories.js";

testSmallHistories("formats");
