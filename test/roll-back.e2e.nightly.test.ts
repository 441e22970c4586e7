// Tests that `minos run` rolls back disks only if the system claims to survive it. A true claim
// gives a valid run, and a false one a violation. Our store is refused before anything starts.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import { documentOf, minos, patientFloors, temporaryFolder } from "./testing/minos.js";

const plan = {
  workload: "register",
  floors: patientFloors,
  nemesis: {
    faults: [
      { kind: "roll-back", target: { by: "name", nodes: ["n1"] }, forgets_ms: 1_000, at_ms: 2_000, for_ms: 1_500 },
      { kind: "roll-back", target: { by: "name", nodes: ["n2"] }, forgets_ms: 500, at_ms: 7_000, for_ms: 1_500 },
    ],
  },
};

async function run(system: string, on: string) {
  const folder = temporaryFolder();
  writeFileSync(join(folder, "plan.yaml"), JSON.stringify(plan));
  const size = ["--nodes", "3", "--replication", "3", "--time-limit", "12s", "--rate", "60", "--seed", "1"];
  return minos(["run", "--plan", "plan.yaml", "--system", system, "--on", on, ...size, "--json"], { cwd: folder });
}
const small = (file: string): string => resolve("test/tiny-system", file);

const shows = (on: string): void => {
  test(`${on}: a system whose nodes ask the others what they forgot is valid`, async () => {
    const ended = await run(small("copying.ts"), on);
    expect(documentOf(ended), ended.err).toMatchObject({ valid: true, violations: [], unknown: [] });
  });

  test(`${on}: a system whose nodes trust their disks has a violation`, async () => {
    const ended = await run(small("forgetful.ts"), on);
    expect(ended.code, ended.err).toBe(1);
    const { violations } = documentOf(ended) as { readonly violations: readonly { readonly class: string }[] };
    expect(violations.map((violation) => violation.class).join()).toMatch(/stale read|lost write/);
  });
};

shows("local");
await describeWithDocker("docker", () => {
  shows("docker");

  // cli/refusals.test.ts has the other clusters.
  test("docker: a roll-back of our store is refused, with the reason", async () => {
    const { code, err } = await run("store", "docker");
    expect([code, err]).toEqual([
      254,
      expect.stringContaining("store does not say that it survives a disk that forgets"),
    ]);
  });
});
