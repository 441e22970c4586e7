import { JetStreamApiError } from "@nats-io/jetstream";
import { expect, test } from "vitest";
import { isRefusal } from "./errors.js";

test("a refusal is known by its code, whichever copy of the library has made it", () => {
  const ofLibrary = new JetStreamApiError({ code: 400, err_code: 10_071, description: "wrong last sequence" });
  const ofOtherCopy = Object.assign(new Error("wrong last sequence"), { code: 10_071 });

  expect([ofLibrary, ofOtherCopy].map((error) => isRefusal(error, [10_071]))).toEqual([true, true]);
  expect([ofLibrary, new Error("timeout")].map((error) => isRefusal(error, [10_059]))).toEqual([false, false]);
});
