// Redis has each command of expiry in seconds and in milliseconds. A lock that lasts too long would hide every overlap.
import type { Redis } from "ioredis";
import { expect, test, vi } from "vitest";
import { nativeWrites } from "./native.js";

test.each([
  ["lease-acquire", "PX"],
  ["lease-renew", "PEXPIRE"],
])("%s gives the length of a lease to %s, which takes milliseconds", async (name, command) => {
  const redis = { eval: vi.fn(async (_script: string, _keys: number, ..._words: readonly unknown[]) => 1) };
  await nativeWrites[name]?.(redis as unknown as Redis, "k", { token: 3, ttl_ms: 1_500 });
  const [script = "", keys = 0, ...words] = redis.eval.mock.lastCall ?? [];
  const [, place] = new RegExp(String.raw`"${command}", (?:KEYS\[1\], )?ARGV\[(\d)\]`).exec(script) ?? [];
  expect(words[keys + Number(place) - 1]).toBe(1_500);
});
