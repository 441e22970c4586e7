// Shows that `minos ci` fails when a change brings a mutant's bug back. `.ci/run` runs all
// regressions on the healthy store, and ci.e2e.nightly.test.ts covers the other outcomes.
import { turnsRed } from "./testing/turns-red.js";

turnsRed([["M14", "stale read"]]);
