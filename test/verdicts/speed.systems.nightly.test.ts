// Tests that a faster clock neither accuses a correct client nor excuses a crash.
import { expect, test } from "vitest";
import { entryNamed } from "../../system/source.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { onLocalNode, projectOf } from "./project.js";

await describeInstalled(await entryNamed("etcd"), "a correct rule that counts the seconds of a lease of etcd", () => {
  const options = "--system etcd --on local --nodes 1 --rate 20 --concurrency 2 --keys 2 --seed 1".split(" ");
  const seatHolds = [...options, "--client", "python3 -BS seat_holds.py"];

  test("is valid in a hunt", async () => {
    // Each restart of etcd renews its leases. With restarts, no seat would become free in so short a run.
    const hunt = "hunt --runs 1 --time-limit 12s --nemesis broken-connections".split(" ");

    const { code, out } = await projectOf("local").minos([...hunt, ...seatHolds]);

    expect(code, out).toBe(0);
  });

  test("accuses nobody at the speed that etcd has promised", async () => {
    const project = projectOf("local");

    await project.minos(["run", ...seatHolds, "--speed", "4", "--nemesis", "none", "--time-limit", "5s"]);

    expect(project.verdict().valid).toBe("unknown");
    expect(project.verdict().unknown[0]?.withheld?.class).toBe("held twice");
  });
});

test("a hunt confirms a crash that needs more time at normal speed than its runs have", async () => {
  const options = "--runs 3 --parallel 1 --time-limit 12s --nemesis broken-connections";

  const { code, out } = await projectOf("local").minos(onLocalNode("hunt", "periodic_crash", options));

  expect(code, out).toBe(1);
  expect(out).toMatch(/KeyError:\s+'expires_at'/);
});
