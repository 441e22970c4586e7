// Shows that the operations which time out while nothing can serve do not make a correct system's run unknown.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { packageInfo } from "../../common/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, minos, temporaryFolder, type Ended } from "../testing/minos.js";
import { asLocalProcess, minosOnSmallStore, smallStoreFile } from "./small-stores.js";

/** Expects a valid run in which more operations are indeterminate than the limit of its plan allows. */
function expectExcusedTimeOuts(ended: Ended): void {
  const { valid, summary, counts, strength } = documentOf(ended) as unknown as Verdict;
  expect(valid, summary + ended.err).toBe(true);

  const bound = strength.find(({ id }) => id === "info_share")?.bound;
  expect(counts.info / counts.operations).toBeGreaterThan(bound?.kind === "at-most" ? bound.value : 1);
}

await describeWithCompose("time-outs without a quorum", () => {
  test("an application is valid although its only database is killed twice", async () => {
    await promisify(execFile)("bash", [join(packageInfo().root, "examples/compose/build-images.sh")]);

    const services = ["--compose", smallStoreFile("payments/compose.yml")];
    const system = ["--system", smallStoreFile("payments/system.mjs"), ...services, "--workload", "payments"];
    const plan = ["--plan", smallStoreFile("payments/two-kills.yaml"), "--seed", "1"];
    const environment = { IMAGE_PREFIX: "minos.local/stand-in/" };
    expectExcusedTimeOuts(await minos(["run", "--json", ...system, ...plan], { cwd: temporaryFolder(), environment }));
  });

  test("a store is valid although its only node is paused for half of the run", async () => {
    const plan = ["--plan", smallStoreFile("long-pause.yaml"), "--seed", "1"];
    expectExcusedTimeOuts(await minosOnSmallStore(["run", "--json", ...asLocalProcess("store"), ...plan]));
  });
});
