// What Minos writes beside the usual values, it also reads back: the values of a bulk load, and entries that expire.
import { expect, test } from "vitest";
import "../../extensions/objects/extension.js";
import { onLocalStore, projectOf } from "./project.js";

async function judge(program: string, plan: string) {
  const project = projectOf("stores");
  const { code } = await project.minos(onLocalStore("run", program, `--plan ${plan}`));
  const checked = await project.minos(["check", "results/latest"]);

  expect(checked.code, checked.out).toBe(code);
  return { code, finding: project.verdict().violations[0]?.class };
}

test("a store that drops the older values of a bulk load has lost writes", async () => {
  expect(await judge("drops_old_blobs", "bulk.yaml")).toEqual({ code: 1, finding: "lost write" });
});

test("a single node that lists expired entries again after its restart is found", async () => {
  expect(await judge("restarts_expiry", "late-kill.yaml")).toEqual({ code: 1, finding: "deleted entry returned" });
});

test.each(["bulk.yaml", "late-kill.yaml"])("the correct store is valid with %s", async (plan) => {
  expect(await judge("store", plan)).toEqual({ code: 0, finding: undefined });
});
