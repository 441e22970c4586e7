// The workload against the real clients.
import { expect, test } from "vitest";
import { entryNamed } from "../../plan/index.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { minos, temporaryFolder } from "../../test/testing/minos.js";

for (const [system = "", ...more] of [["etcd"], ["etcd", "--set", "client=etcd3"], ["nats"]])
  await describeInstalled(await entryNamed(system), ["the watches of", system, ...more].join(" "), () => {
    test("are valid without faults", { timeout: 120_000 }, async () => {
      const args = [
        "run",
        "--system",
        system,
        ...more,
        "--workload",
        "watch",
        "--nemesis",
        "none",
        "--time-limit",
        "3s",
      ];
      const { code, out, err } = await minos(args, { cwd: temporaryFolder() });
      expect(code, out + err).toBe(0);
    });
  });
