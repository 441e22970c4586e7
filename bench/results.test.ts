import { expect, test } from "vitest";
import { withPart } from "./results.js";

const part = (name: string, text: string): string => `<!-- bench:${name} -->\n${text}\n<!-- /bench:${name} -->\n`;
const page = `# Results\n\n${part("proxy", "2 ms")}\nA remark.\n`;

test("a new measurement replaces the old one, and leaves the text around it alone", () => {
  expect(withPart(page, "proxy", "1 ms\n")).toBe(`# Results\n\n${part("proxy", "1 ms")}\nA remark.\n`);
});

test("the first measurement of a benchmark is added at the end of the page", () => {
  expect(withPart(page, "store", "3 ms")).toBe(`${page}\n${part("store", "3 ms")}`);
});
