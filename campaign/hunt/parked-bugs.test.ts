// Which regressions a hunt takes for parked bugs, and what it leaves out for their sake.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { prepareRun, withParkedBugs } from "../../plan/index.js";
import { newResultsFolder } from "../testing/records.js";
import { realHuntOf } from "./choices.js";
import { avoidingParkedBugs, parkedBugsOf } from "./parked-bugs.js";
import "../../system/extension.js";

const options = { on: "local", nodes: 3, workload: "register" };

/** A folder with the regressions "open" and "closed", which both repeat restarts. Only the first is parked. */
async function newRegressions(changeOfPlan: object = {}): Promise<string> {
  const { plan } = await prepareRun({ flags: { ...options, nemesis: "restarts", seed: 1 }, file: null });
  const root = newResultsFolder();

  for (const [name, parked] of Object.entries({ open: true, closed: false })) {
    const regression = { title: "Lost.", classes: ["lost write"], cause: { within: ["kill"], before: [] }, parked };
    mkdirSync(join(root, name));
    writeFileSync(join(root, name, "plan.json"), JSON.stringify({ ...plan, ...changeOfPlan }));
    writeFileSync(join(root, name, "regression.json"), JSON.stringify(regression));
  }
  return root;
}

const parkedIn = async (root: string) => parkedBugsOf(await realHuntOf({ ...options, known_bugs: `shipped,${root}` }));

test("a regression is a known bug only while it is parked", async () => {
  const root = await newRegressions();

  expect(await parkedIn(root)).toMatchObject([{ title: "Lost.", link: join(root, "open"), isAccepted: true }]);
});

test("a parked bug holds only for the settings under which it has shown, apart from secrets", async () => {
  expect(await parkedIn(await newRegressions({ settings: "fsync=off" }))).toHaveLength(0);
  expect(await parkedIn(await newRegressions({ settings: "DB_PASSWORD=another" }))).toHaveLength(1);
});

test("a setting that the stored plan has masked is compared by its value", async () => {
  const root = await newRegressions({ settings: "FLAWS=masked-0a1b2c3d" });
  const { prepared } = await realHuntOf(options);
  const bugsWith = (settings: string) =>
    withParkedBugs({ ...prepared, plan: { ...prepared.plan, settings } }, root).bugs;
  vi.stubEnv("MINOS_MASKED_0A1B2C3D", "gives-up");
  onTestFinished(() => void vi.unstubAllEnvs());

  expect(bugsWith("FLAWS=gives-up")).toHaveLength(1);
  expect(bugsWith("FLAWS=none")).toHaveLength(0);
});

test("a parked bug takes its family out of a hunt, unless the user has chosen the faults", async () => {
  const root = await newRegressions();
  const familiesOf = async (chosen: object) => {
    const { hunt } = avoidingParkedBugs(await realHuntOf({ ...options, ...chosen, known_bugs: root }));
    return hunt.choices.flatMap(({ pairs }) => pairs.map(({ family }) => family));
  };

  expect(await familiesOf({})).not.toContain("restarts");
  expect(await familiesOf({ nemesis: "restarts,churn" })).toContain("restarts");
});
