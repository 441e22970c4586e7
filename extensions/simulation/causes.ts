// The cause of an unknown verdict that only a run in virtual time can have.
import { defineCause } from "../../checker/index.js";

export const notSimulated = defineCause("not-simulated", {
  owner: "setup",
  code: "not-applicable",
  meaning:
    "A program needs something that the simulation does not offer, or it never waits, so that virtual time cannot " +
    "advance.",
  advice: "test the program in real time: minos maelstrom --program FILE",
  comesBefore: "cut-short",
});
