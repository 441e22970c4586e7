// Runs `minos check` on the small histories in test/histories that name Maelstrom's models and workloads.
import { testSmallHistories } from "../../formats/testing/small-histories.js";

testSmallHistories("maelstrom");
