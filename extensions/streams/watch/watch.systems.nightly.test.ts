// The workload against the real clients.
import { expect, test } from "vitest";
import { entryNamed } from "../../../system/source.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";

for (const [system = "", ...more] of [["etcd"], ["etcd", "--set", "client=etcd3"], ["nats"]])
  await describeInstalled(await entryNamed(system), ["the watches of", system, ...more].join(" "), () => {
    test("are valid without faults", { timeout: 120_000 }, async () => {
      // Other systems run beside this test, so it asks for little load and little strength.
      const load = ["--workload", "watch", "--rate", "50", "--time-limit", "5s", "--operation-timeout", "5s"];
      const args = ["run", "--system", system, ...more, ...load, "--nemesis", "none", ...lenientPlan()];
      const { code, out, err } = await minos(args, { cwd: temporaryFolder() });
      expect(code, out + err).toBe(0);
    });
  });
