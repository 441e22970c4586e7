import { expect, test } from "vitest";
import { nodeName } from "./names.js";

test.each(["n1", "valkey_1", "App.web", "1st", "a".repeat(63)])("the service %s can be a node", (name) => {
  expect(nodeName(name)).toBe(name);
});

test.each(["", ".", "..", "-a", "a/b", "a\\b", "a>b", "a,b", "a b", "a\n", "a".repeat(64)])(
  "%j is no node name, because folders, links or lists could not hold it",
  (name) => {
    expect(() => nodeName(name)).toThrow("is not a node name");
  },
);
