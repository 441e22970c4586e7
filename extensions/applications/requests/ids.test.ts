// The forms in which an id is found in a request.
import { expect, test } from "vitest";
import { recordingTrace, submittedId } from "./testing/recording-trace.js";

const bigEndian = Buffer.from(submittedId.toString(16).padStart(16, "0"), "hex");
const uuid = "5f0c1a2b-0000-4000-8000-abcdefabcdef";

test.each([
  ["as text", Buffer.from(`order-${submittedId}C`)],
  ["as an integer of PostgreSQL", bigEndian],
  ["as an integer of MySQL or BSON", Buffer.from(bigEndian.toReversed())],
  ["inside Base64", Buffer.from(`{"body": "${btoa(`[[${submittedId}], {}]`)}"}`)],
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

test("a UUID stands for the id beside which it first came, until it comes beside another", () => {
  const { ids } = recordingTrace().trace;
  ids.add(submittedId + 1);

  ids.read(Buffer.from(`${submittedId} ${uuid}`));
  expect(ids.read(Buffer.from(uuid)).ids).toEqual([submittedId]);

  ids.read(Buffer.from(`${submittedId + 1} ${uuid}`));
  expect(ids.read(Buffer.from(uuid)).ids).toEqual([]);
});
