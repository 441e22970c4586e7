// The forms in which an id is found in a request.
import { deflateSync } from "node:zlib";
import { expect, test } from "vitest";
import { recordingTrace, submittedId } from "./testing/recording-trace.js";

const bigEndian = Buffer.from(submittedId.toString(16).padStart(16, "0"), "hex");
/** The tuple `(1100000042,)`, as Python pickles it. */
const pickle = Buffer.from("80049508000000000000004a2aab904185942e", "hex");

test.each([
  ["as text", Buffer.from(`order-${submittedId}C`)],
  ["as an integer of PostgreSQL", bigEndian],
  ["as an integer of MySQL or BSON", Buffer.from(bigEndian.toReversed())],
  ["inside Base64", Buffer.from(`{"body": "${btoa(`[[${submittedId}], {}]`)}"}`)],
  ["in a compressed pickle", deflateSync(pickle)],
  ["in a pickle inside Base64", Buffer.from(`{"body": "${pickle.toString("base64")}"}`)],
  ["in a bytea", Buffer.from(`'\\x${Buffer.from(`[${submittedId}]`).toString("hex")}'`)],
])("an id is found %s", (_, frame) => {
  expect(recordingTrace().trace.ids.read(frame).ids).toEqual([submittedId]);
});

test.each([
  ["big-endian", "0449134802", "0449134902"],
  ["little-endian", "0248134904", "0249134904"],
])("a %s id names no second one, although its bytes also spell that backwards", (_, earlierHex, laterHex) => {
  const { ids } = recordingTrace().trace;
  for (const id of [0x49134802, 0x49134902, 0x49134904]) ids.add(id);

  expect(ids.read(Buffer.from(earlierHex, "hex")).ids).toEqual([0x49134802]);
  expect(ids.read(Buffer.from(laterHex, "hex")).ids).toEqual([0x49134902]);
});

test("a number that nobody has submitted is no id", () => {
  expect(recordingTrace().trace.ids.read(Buffer.from(`${submittedId + 1} ${submittedId}0`)).ids).toEqual([]);
});
