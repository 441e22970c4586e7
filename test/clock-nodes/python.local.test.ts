// The one test by day of a clock fault on a node of another language. languages.docker.nightly.test.ts has the rest.
import { expect } from "vitest";
import { local } from "../../cluster/local/backend.js";
import { testWithFaketime } from "../../cluster/local/testing/require-faketime.js";
import { jumpClock, python, validAndConfirmed, wrapped } from "./clock-jump.js";

testWithFaketime("a Python node behind a shell sleeps well, and its jump is confirmed without its status", async () => {
  expect(await jumpClock(wrapped(python()), local())).toEqual(validAndConfirmed);
});
