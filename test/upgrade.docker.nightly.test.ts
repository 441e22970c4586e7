// Rolling upgrades in containers, through the library. Each new container must get the old data.
import { randomUUID } from "node:crypto";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../cluster/index.js";
import { describeWithCompose, nodeImage, writeProject } from "../docker/compose/testing/tiny-project.js";
import { connectEngine } from "../docker/index.js";
import type { System } from "../cluster/index.js";
import { compose, docker, run, store, workloads, type Test } from "../library/index.js";
import { lenientRequirements, temporaryFolder } from "./testing/minos.js";
import "../system/extension.js";

async function verdictOf(parts: Pick<Test, "system" | "on" | "nodes" | "upgradeTo">) {
  const rest = {
    workload: workloads.register,
    seed: 1,
    load: { timeLimitMs: 5_000, keys: 2, ratePerS: 50 },
    requirements: lenientRequirements,
  };
  return (await run({ ...parts, ...rest }, { results: temporaryFolder() })).verdict;
}

/** The new image has the files of the old one, and the program comes from a mount. */
async function composeVerdictOf(system: System, nodes: number) {
  const engine = connectEngine();
  const repo = "minos-test-upgrade";
  const tag = randomUUID();
  const container = await engine.createContainer({ Image: await nodeImage(), Cmd: ["node"] });
  await container.commit({ repo, tag });
  await container.remove();
  const upgradeTo = `${repo}:${tag}`;
  onTestFinished(async () => {
    await engine.getImage(upgradeTo).remove();
  });
  const file = await writeProject(temporaryFolder(), system, nodeNames(nodes));
  return verdictOf({ ...(await compose({ file, system })), upgradeTo });
}

const upgraded = { unknown: [], violations: [], summary: expect.stringContaining("Each node took each step") };

await describeWithCompose("an upgrade", () => {
  test("on docker is valid", async () => {
    expect(await verdictOf({ system: await store(), on: docker(), nodes: 3, upgradeTo: "next" })).toMatchObject(
      upgraded,
    );
  });

  test("of a compose file to another image is valid", async () => {
    const system = await store();
    delete system.runningVersion;
    expect(await composeVerdictOf(system, 3)).toMatchObject(upgraded);
  });

  test("to an image in which the old program runs is not valid", async () => {
    const { valid, unknown } = await composeVerdictOf(await store(), 1);
    expect([valid, unknown[0]?.cause]).toEqual(["unknown", "old-version"]);
  });
});
