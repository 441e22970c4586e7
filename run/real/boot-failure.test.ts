import { expect, test } from "vitest";
import { ClusterError, SystemFailed, type Backend, type ClusterOptions } from "../../cluster/index.js";
import { assertClocksHarmless } from "./boot-failure.js";

/** Looks for the cause of `failure`, where a second boot without the library succeeds. */
function afterBootFailed(failure: Error): Promise<void> {
  const control = { boot: () => Promise.resolve(), teardown: () => Promise.resolve() };
  const on = { create: () => Promise.resolve(control) } as unknown as Backend;
  const options = { prepare: ["clock"], runId: "run", directory: "run" } as unknown as ClusterOptions;
  return assertClocksHarmless(on, options, new AbortController().signal, failure);
}

test("libfaketime is blamed for a node that boots only without it", async () => {
  await expect(afterBootFailed(new SystemFailed("n1 ended while it booted"))).rejects.toThrow("but not with it");
});

test("libfaketime is not blamed for a proxy that gives no answer", async () => {
  await expect(afterBootFailed(new ClusterError("create proxy link-n2-n1: no answer"))).resolves.toBeUndefined();
});
