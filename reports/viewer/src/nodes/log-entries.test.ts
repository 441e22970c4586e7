// Tests how log lines are formatted.
import { expect, test } from "vitest";
import { lineText } from "./log-entries.js";

test("a JSON line is shown as its message and fields, and other lines stay unchanged", () => {
  expect(lineText('{"time":"2026-12-18T02:14:24Z","event":"listening","node":"n1","pid":8}')).toBe(
    "listening node=n1 pid=8",
  );
  expect(lineText('{"level":"warn","msg":"slow","took":{"ms":3}}')).toBe('slow level=warn took={"ms":3}');
  for (const line of ['{"a":1}', "{torn", "plain text", '{"event":7}']) expect(lineText(line)).toBe(line);
});
