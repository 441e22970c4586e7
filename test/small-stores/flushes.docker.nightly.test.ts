// A store that puts its data on the disk without a flush survives Minos' power cuts, and might not survive a real one.
// Such a run must not say that it has tested missing fsyncs, and must warn. A store that flushes gets no warning.
import { beforeAll, expect, test } from "vitest";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { anyLag, lenientPlan } from "../testing/minos.js";
import { asComposeService, asLocalProcess, buildPythonImage, runSmallStore } from "./small-stores.js";

async function outcomeOf(args: readonly string[]) {
  const {
    valid,
    summary,
    tested = [],
    warnings,
  } = await runSmallStore([...args, ...lenientPlan({ requirements: anyLag })]);
  expect(valid, summary).toBe(true);

  return {
    isTested: tested.some(({ id }) => id === "missing-fsyncs"),
    isWarned: warnings.some((warning) => warning.includes("without a flush")),
  };
}

const flushes = { isTested: true, isWarned: false };
const doesNotFlush = { isTested: false, isWarned: true };
const powerCuts = ["--nemesis", "power-cut", "--time-limit", "8s"];

describeWithPowerCuts("missing fsyncs of a local store", () => {
  test("are not tested by crash points if it writes with O_DIRECT and never syncs", async () => {
    const deep = ["--nemesis", "deep", "--time-limit", "20s"];
    expect(await outcomeOf([...asLocalProcess("direct_no_sync"), ...deep])).toEqual(doesNotFlush);
  });

  test("are not tested if it writes with O_DIRECT and skips one sync in eight", async () => {
    // The sync of one request hides the skipped sync of another that overlaps with it, and on a busy machine nearly all overlap.
    const oneAtATime = ["--nemesis", "power-cut", "--time-limit", "15s", "--concurrency", "1"];
    expect(await outcomeOf([...asLocalProcess("skips_some_syncs"), ...oneAtATime])).toEqual(doesNotFlush);
  });

  test("are not tested if each write syncs only another file", async () => {
    expect(await outcomeOf([...asLocalProcess("syncs_other_file"), ...powerCuts])).toEqual(doesNotFlush);
  });

  test("are tested if it writes with O_DIRECT and O_DSYNC", async () => {
    expect(await outcomeOf([...asLocalProcess("direct_dsync"), ...powerCuts])).toEqual(flushes);
  });
});

await describeWithCompose("missing fsyncs of a compose service", () => {
  beforeAll(buildPythonImage);

  test("are not tested if it writes with O_DIRECT and never syncs", async () => {
    expect(await outcomeOf([...asComposeService("direct_no_sync"), ...powerCuts])).toEqual(doesNotFlush);
  });

  test("are tested if it writes with O_DIRECT and O_DSYNC", async () => {
    expect(await outcomeOf([...asComposeService("direct_dsync"), ...powerCuts])).toEqual(flushes);
  });
});
