import { expect, test } from "vitest";
import { shared } from "./shared.js";

const leasing = () =>
  shared({
    open: () => ({ closings: 0, isBroken: false }),
    close(value) {
      value.closings += 1;
    },
    isBroken: (value) => value.isBroken,
  });

test("only the last user closes the value, however often another one releases it", async () => {
  const lease = leasing();
  const first = lease();
  const second = lease();
  expect(second.value).toBe(first.value);

  await first.release();
  await first.release();
  expect(first.value.closings).toBe(0);

  await second.release();
  expect(first.value.closings).toBe(1);
  expect(lease().value).not.toBe(first.value);
});

test("a broken value stays with its users, and its end does not close its successor", async () => {
  const lease = leasing();
  const broken = lease();
  broken.value.isBroken = true;
  const successor = lease();

  await broken.release();

  expect([broken.value.closings, successor.value.closings]).toEqual([1, 0]);
  expect(lease().value).toBe(successor.value);
});
