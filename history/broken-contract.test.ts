import { expect, test } from "vitest";
import { brokenContract, noProcess, noReply, notSent } from "./broken-contract.js";

test("the error codes are those that stored histories hold", () => {
  expect({ ...brokenContract, noProcess, noReply, notSent }).toEqual({
    late: "the client gave no answer",
    threw: "the client threw",
    exited: "the client exited",
    answered: "the client answered",
    noProcess: "the client had no free process",
    noReply: "no reply",
    notSent: "not sent",
  });
});
