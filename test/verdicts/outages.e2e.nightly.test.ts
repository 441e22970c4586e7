// A node that does not serve after a trial gets the same verdict, whether or not a later fault would have repaired it.
import { expect, test } from "vitest";
import { onLocalStore, projectOf } from "./project.js";

async function judge(program: string, plan: string) {
  const project = projectOf("stores");
  const { code } = await project.minos(onLocalStore("run", program, `--plan ${plan}`));

  const { violations, unknown } = project.verdict();
  return { code, finding: violations[0]?.fingerprint ?? unknown[0]?.cause };
}

test.each(["cut.yaml", "cut-then-kill.yaml"])(
  "a follower that has given up on its leader is found with %s",
  async (plan) => {
    expect(await judge("gives_up_on_leader", plan)).toEqual({ code: 2, finding: "not-settled" });
  },
  120_000,
);

test.each(["one-kill.yaml", "two-kills.yaml"])(
  "keys that were written once and cannot be read are found with %s",
  async (plan) => {
    expect(await judge("cold_keys_fail", plan)).toEqual({ code: 1, finding: "unavailable/availability/reads" });
  },
  120_000,
);

test("the correct store serves again after both faults", async () => {
  expect(await judge("store", "cut-then-kill.yaml")).toEqual({ code: 0, finding: undefined });
}, 120_000);

test.each(["one-kill.yaml", "two-kills.yaml"])(
  "a key that accepts no write after a restart is found with %s",
  async (plan) => {
    expect(await judge("keeps_key_locked", plan)).toEqual({ code: 1, finding: "unavailable/availability/key-writes" });
  },
  120_000,
);
