import { describe, expect, test } from "vitest";
import { memorySource } from "../../../history/source.js";
import { FormReader } from "./forms.js";
import { ednToJson, printEdn } from "../../../history/edn/values.js";

/** Each form with its line and column. */
function formsIn(text: string, syntax: "edn" | "json" = "edn"): string[] {
  const reader = new FormReader(memorySource(Buffer.from(text)), syntax);
  const forms: string[] = [];
  while (reader.next()) forms.push(`${reader.line}:${reader.column} ${printEdn(reader.form())}`);
  return forms;
}

const windowBytes = 2 ** 20;

describe("a stream of forms", () => {
  test("the end of the window may cut any token", () => {
    const form = '{:a [12 -3 1700000000000000001 1.5e3], :b "ä\\u00e4", :cä #tag #{nil}}';
    const [whole] = formsIn(form);
    for (let cut = 0; cut < Buffer.byteLength(form); cut += 2)
      expect(formsIn(`;${"x".repeat(windowBytes - cut - 2)}\n${form}`)).toEqual([whole?.replace("1:1", "2:1")]);
  });

  test.each([[[]], [["a"]]])("a long list of integers and %j keeps its items", (rest) => {
    const items = [...Array.from({ length: 2000 }, (_, at) => at), ...rest];
    const text = `[${items.map((item) => JSON.stringify(item)).join(" ")}]`;
    const reader = new FormReader(memorySource(Buffer.from(`{"a" ${text}} {"b" [7 7]}`)), "edn");
    reader.next();
    const form = reader.form();
    reader.next();
    expect([ednToJson(form), printEdn(form)]).toEqual([{ a: items }, `{"a" ${text}}`]);
  });

  test("a list that is larger than the window is streamed, also under a name", () => {
    const item = `{"a":"${"ä".repeat(200_000)}"}`;
    const forms = formsIn(`{"n":1,"history":[${item},${item},${item},{"b":2}],"m":2}`, "json");
    expect(forms).toHaveLength(4);
    expect(forms.at(-1)).toBe(`1:${19 + 3 * (item.length + 1)} {"b" 2}`);
  });

  test("an event with a field named operations is no list of events", () => {
    expect(formsIn("{:operations [1]}\n{:a 2}")).toEqual(["1:1 {:operations [1]}", "2:1 {:a 2}"]);
  });

  test("tokens that begin alike stay different", () => {
    const line = '[:in :info :infos :info "ab" "abc" "ab" nil nil? 1 10 0 -1 1234567890]';
    expect(formsIn(`[${line}\n${line}\n${line}]`).map((form) => form.slice(4))).toEqual([line, line, line]);
  });

  test.each([
    ['[{"a":1} {"a":2}]', "line 1, column 10"],
    ['[{"a":1},]', "line 1, column 10"],
    ['{"a":1}\n{"a":[1 2]}', "line 2, column 9"],
    ['[{"a":1}:\n{"a', "line 1, column 9"],
  ])("%j is no JSON", (text, place) => {
    expect(() => formsIn(text, "json")).toThrow(`${place}: expected JSON`);
  });
});
