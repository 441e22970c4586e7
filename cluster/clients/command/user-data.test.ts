// Tests which values and names of a client pass, and which are refused because Minos would change their meaning.
import { expect, test } from "vitest";
import { builtInSignatures } from "../../../workloads/index.js";
import { Outputs } from "./outputs.js";
import { replyIn } from "./protocol.js";
import { problemOfNames } from "./user-data.js";

function replyTo(name: string, fields: string) {
  const check = new Outputs(null, builtInSignatures()).expect({ function: name, key: "k0", input: null });
  return replyIn(`{"id":1,${fields}}`, { id: 1, line: "{}", check });
}

test.each([
  ["an integer that would be rounded", "order", '"ok":1180000000000000001', "as a string"],
  ["a large integer that a double happens to hold", "generate", '"ok":1180000000000000000', "as a string"],
  ["an amount with too many digits", "order", '"ok":{"sums":[0.100000000000000000001]}', "as a string"],
  ["a large session token", "get", '"ok":null,"session_token":7180000000000000001', "as a string"],
  ["a field that is given twice", "order", '"ok":{"1":2,"1":3}', "given twice"],
  ["a text that was not UTF-8", "order", '"ok":"a\uFFFD"', "not UTF-8"],
])("%s is refused", (_what, name, fields, advice) => {
  expect(replyTo(name, fields)).toEqual({ kind: "mistake", error: expect.stringContaining(advice) as string });
});

test("safe integers, doubles and digits in a string pass unchanged", () => {
  const reply = replyTo("order", '"ok": [9007199254740991, 0.30000000000000004, 1.50, "1180000000000000001"]');

  expect(reply).toEqual({ kind: "ok", output: [2 ** 53 - 1, 0.1 + 0.2, 1.5, "1180000000000000001"] });
});

test("a huge number that a register returns reaches the checker, because the system has made it up", () => {
  expect(replyTo("get", '"ok":18446744073709551615').kind).toBe("ok");
});

test.each(["status", "digest", "setup", "admin", "open"])(
  "a rule may list %s only if it draws its operations",
  (name) => {
    expect(problemOfNames(["order", name, "judge"], [])).toContain(`"${name}" is a request of Minos`);
    expect(problemOfNames(["order", name, "draw", "judge"], [])).toBeNull();
  },
);

test("a rule cannot name a request of Minos as its read", () => {
  expect(problemOfNames(["order", "status", "draw", "judge"], ["status"])).toContain("another name");
});

test("a rule cannot have a function whose values Minos takes apart", () => {
  expect(problemOfNames(["transaction", "draw", "judge"], [])).toContain("another name");
});
