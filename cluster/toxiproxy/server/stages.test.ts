// When the toxics let bytes go. Tests on real sockets can only show that nothing comes early.
import { expect, test, vi } from "vitest";
import { toxicTypes } from "./stages.js";

/** Feeds each text at its time. Returns what came out, and when. */
function through(type: string, attributes: Record<string, number>, sent: Record<number, string>): readonly string[] {
  const { stage: Toxic } = toxicTypes.get(type) ?? expect.fail(`no toxic ${type}`);
  const stage = new Toxic({ held: () => undefined }, attributes);
  const startMs = performance.now();
  const seen: string[] = [];
  const note = (what: string): void => void seen.push(`${what} at ${performance.now() - startMs}`);
  stage.next = { push: ({ bytes }) => note(bytes.toString()), end: () => note("the end") };
  for (const [atMs, text] of Object.entries(sent))
    setTimeout(() => stage.push({ bytes: Buffer.from(text), arrivedAtMs: performance.now() }), Number(atMs));
  vi.runAllTimers();
  return seen;
}

test("latency counts from each chunk's arrival, and not from the chunk before it", () => {
  expect(through("latency", { latency: 600 }, { 0: "a", 50: "b" })).toEqual(["a at 600", "b at 650"]);
});

test("timeout counts from the last chunk", () => {
  expect(through("timeout", { timeout: 300 }, { 150: "lost" })).toEqual(["the end at 450"]);
});

test("slicer pauses after each piece", () => {
  const pieces = through("slicer", { average_size: 2, delay: 20_000 }, { 0: "aabbccdd" });
  expect(pieces).toEqual(["aa at 0", "bb at 20", "cc at 40", "dd at 60"]);
});
