// Power cuts of Jar that cannot show its missing fsync. The verdict must not say that they have tested it.
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import type { Verdict } from "../../checker/index.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { documentOf, lenientPlan, minos, temporaryFolder, type Ended } from "../testing/minos.js";
import { buildJarImage, jarClient, runJar, runJarInCompose } from "./jar.js";

interface Result extends Pick<Verdict, "valid" | "unknown" | "tested"> {
  readonly directory: string;
  readonly not_tested: Verdict["notTested"];
}

const resultOf = (ended: Ended) => documentOf(ended) as unknown as Result;
const fsyncs: unknown = expect.objectContaining({ id: "missing-fsyncs" });
const cut = () => ["--nemesis", "power-cut", "--time-limit", "6s", "--seed", "1", ...lenientPlan()];

await describeWithCompose("what a power cut of Jar has tested", () => {
  beforeAll(buildJarImage, 600_000);

  test("a cut of a volume that the node does not use makes the run unknown", async () => {
    const result = resultOf(
      await runJarInCompose("one.yaml", [...cut(), "--set", "VARIANT=no-sync,FOLDER=/elsewhere"]),
    );
    expect(result).toMatchObject({ valid: "unknown", unknown: [{ cause: "faults-tested-nothing" }], tested: [] });
    expect(result.not_tested).toContainEqual(fsyncs);
  });

  test.each([
    ["/data", true],
    ["/elsewhere", false],
  ])("with a text log in the volume and the data in %s, a cut tests fsyncs: %s", async (folder, isTested) => {
    const { valid, tested = [] } = resultOf(
      await runJarInCompose("text-log.yaml", [...cut(), "--set", `FOLDER=${folder}`]),
    );
    expect([valid, tested.some(({ id }) => id === "missing-fsyncs")]).toEqual([true, isTested]);
  });

  test("a cut waits for a system that takes writes late, and minos check has the run's witnesses", async () => {
    const result = resultOf(await runJarInCompose("one.yaml", cut(), { SLOW_START: join(temporaryFolder(), "start") }));
    expect(result).toMatchObject({ valid: true, tested: expect.arrayContaining([fsyncs]) as unknown });
    const checked = JSON.parse(
      (await minos(["check", "--json", result.directory], { cwd: temporaryFolder() })).out,
    ) as unknown;
    expect(checked).toMatchObject({ results: [{ valid: true, tested: result.tested, notTested: result.not_tested }] });
  });

  test("a bank misses the loss, and says so", async () => {
    const bank = ["--workload", "bank", "--concurrency", "1", "--nemesis", "deep", "--time-limit", "8s", "--seed", "1"];
    const result = resultOf(await runJar("no-sync", [...jarClient, ...bank]));
    expect(result.not_tested).toEqual(expect.arrayContaining([fsyncs, expect.objectContaining({ id: "lost-writes" })]));
  });
});
