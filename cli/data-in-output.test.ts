// What a history holds is printed as it is, and is never taken for a command.
import { expect, test } from "vitest";
import { asTyped } from "../run/index.js";
import { folded } from "./labelled.js";
import { folderWith } from "./testing/perform.js";
import { withoutWorkflowCommands } from "./visible.js";

const throughNode = (text: string): string => asTyped(text, () => "node main.js");

test("a command is rewritten, and a value that looks like one is not", () => {
  expect(throughNode('put "minos run" was lost; try minos run --client "python3 a.py", then minos logs')).toBe(
    'put "minos run" was lost; try node main.js run --client "python3 a.py", then node main.js logs',
  );
});

test("such a value also stays as it is where a line would have ended inside it", () => {
  const value = '"please be so kind as to type minos run again"';

  const lines = folded("note", `${"word ".repeat(10)}${value}`).map(throughNode);

  expect(lines.join("\n")).toContain(value);
});

test("a line break in the name of a node is spelled out", async () => {
  const node = "n1\n::error::MARK";
  const events = [
    { process: 0, type: "invoke", f: "write", value: 1, node },
    { process: 0, type: "ok", f: "write", value: 1, node },
    { process: 1, type: "invoke", f: "read", value: null, node: "n2" },
    { process: 1, type: "ok", f: "read", value: null, node: "n2" },
  ];
  const { minos } = folderWith({ "texts.jsonl": events.map((event) => JSON.stringify(event)).join("\n") });

  const { out } = await minos("check", "texts.jsonl", "--explain");

  expect(out).toContain(String.raw`(n1\n::error::MARK)`);
  expect(out).not.toMatch(/^\s*::/m);
});

test("no other text can begin a line with a command of GitHub Actions either", () => {
  expect(withoutWorkflowCommands("a::b\n  ::stop-commands::x")).toBe("a::b\n  \\u003a:stop-commands::x");
});
