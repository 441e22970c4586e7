// Runs `minos check` on the small histories in test/histories that name a weaker level of consistency.
import { testSmallHistories } from "../../formats/testing/small-histories.js";

testSmallHistories("weaker-models");
