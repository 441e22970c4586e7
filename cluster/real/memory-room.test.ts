// Shows when a lack of memory is the machine's.
import { expect, test } from "vitest";
import { lacksMemory } from "./memory-room.js";

test.runIf(process.platform === "linux").for([
  ["a machine whose memory others have used up is short", 10, 100, true],
  ["a machine with a tenth left is not", 800, 100, false],
  ["a machine whose memory the nodes themselves have used up is not to blame", 10, 7_000, false],
] as const)("%s", ([, availableBytes, bytesOfNodes, isShort]) => {
  expect(lacksMemory(() => bytesOfNodes, { availableBytes, totalBytes: 8_000 })).toBe(isShort);
});
