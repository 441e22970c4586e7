// A failed question to the candidate of an election tells something: the candidate may have restarted, and begun to
// count its tenures from 1 again (tenures.ts). So it may excuse an overlap, but must not make one.
import { expect, test } from "vitest";
import { withFailedCall } from "../../../test/conformance/failed-calls.js";
import { checked } from "../../../test/conformance/formats.js";
import { samples } from "../../../test/conformance/samples.js";

const { election } = samples;

test("a failed question never makes an election a violation", () => {
  const verdicts = withFailedCall(election?.valid ?? []).map((steps) => checked("edn", "election", steps).verdict);

  expect(verdicts.length).toBeGreaterThan(0);
  expect(verdicts).not.toContain(checked("edn", "election", election?.faulty ?? []).verdict);
});
