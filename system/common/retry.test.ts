import { expect, test, vi } from "vitest";
import { inVirtualTime } from "../../test/testing/clock.js";
import { retry } from "./retry.js";

test("a refused step is repeated until it succeeds", async () => {
  const step = vi.fn<() => Promise<number>>().mockRejectedValueOnce(new Error("no leader")).mockResolvedValue(7);
  expect(await inVirtualTime(retry("no table", new AbortController().signal, step))).toBe(7);
});

test("after the signal, the error says what failed and why", async () => {
  const ended = retry("no table", AbortSignal.abort(), () => Promise.reject(new Error("no leader")));
  await expect(ended).rejects.toThrow(/^no table: .*no leader/);
});
