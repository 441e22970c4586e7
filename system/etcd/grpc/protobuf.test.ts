import { expect, test } from "vitest";
import { encode, idOf, Message, type Fields } from "./protobuf.js";

const hexOf = (fields: Fields): string => Buffer.from(encode(fields)).toString("hex");
const messageOf = (hex: string): Message => new Message(Buffer.from(hex, "hex"));

test("numbers, texts and nested messages have the bytes of the standard", () => {
  expect(hexOf([[1, 300]])).toBe("08ac02");
  expect(hexOf([[16, "é"]])).toBe("820102c3a9");
  expect(hexOf([[3, [[1, 0]]]])).toBe("1a020800");
});

test.each([0, 127, 128, 2 ** 31, 2 ** 32 + 5, 2 ** 53 - 1])("%d is read as it was written", (number) => {
  const text = "x".repeat(number % 1_000);
  const message = messageOf(
    hexOf([
      [1, text],
      [2, [[7, number]]],
    ]),
  );
  expect([message.text(1), message.message(2)?.integer(7)]).toEqual([text, number]);
});

test("a missing field has its default, and unknown fields of each wire type are passed over", () => {
  const message = messageOf(`0801 11${"30".repeat(8)} 1a023001 25${"30".repeat(4)} 3009`.replaceAll(" ", ""));
  expect(message.integer(6)).toBe(9);
  expect([message.integer(7), message.text(7), message.id(7), message.message(7)]).toEqual([0, "", "", null]);
});

test("ids that differ only in their lowest bit differ", () => {
  const [one, other] = ["fe", "ff"].map((lowest) => messageOf(`08${lowest}${"ff".repeat(8)}01`).id(1));
  expect(one).not.toBe(other);
});

test("a repeated field gives all its messages in order", () => {
  const message = messageOf(
    hexOf([
      [2, "a"],
      [1, 5],
      [2, ""],
      [2, "bc"],
    ]),
  );
  expect(message.all(2).map(String)).toEqual(["a", "", "bc"]);
});

test.each([
  ["0880", "ends inside a number"],
  ["0a0561", "ends inside a field"],
  ["0900", "ends inside a field"],
  ["0b", "unknown wire type 3"],
])("the malformed message %s is refused, and does not pass for one without the field", (hex, problem) => {
  expect(() => messageOf(hex).message(2)).toThrow(problem);
});

test("an id keeps all of its 64 bits", () => {
  expect([300n, 2n ** 64n - 1n].map(idOf)).toEqual([{ id: "ac02" }, { id: "ffffffffffffffffff01" }]);
});
