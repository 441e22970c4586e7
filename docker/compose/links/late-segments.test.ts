// What Minos concludes from the answers of program/late.c. late-segments.docker.test.ts runs the program itself.
import { expect, test } from "vitest";
import { LateSegments } from "./late-segments.js";

test("held bytes count as delivered only if the receiver has kept their connection open", async () => {
  let counts = ["70/40001,2380,5/40002,2380,300"];
  async function request(name: string | number) {
    if (name === "release") counts = ["70"];
    return counts;
  }
  const segments = new LateSegments({ request, close: () => undefined }, () => [
    { remotePort: 40001, localPort: 2380 },
  ]);

  const before = await segments.count();
  await segments.release(0);
  const after = await segments.count();

  expect(before).toEqual([{ late: { heldBytes: 305, deliveredBytes: 0, passedBytes: 70 }, heldConnections: 2 }]);
  expect(after).toEqual([{ late: { heldBytes: 0, deliveredBytes: 5, passedBytes: 70 }, heldConnections: 0 }]);
});
