// Broken JSON and EDN are refused with the place and the reason, in the same words for registers and for transactions.
import { expect, test } from "vitest";
import { createRandom } from "../../common/index.js";
import { cases } from "../../test/testing/cases.js";
import { MalformedHistory } from "../../history/index.js";
import { readHistory } from "./read-history.js";
import { readTransactions } from "./read-transactions.js";

const call = '{"type":"invoke","process":0,"f":"txn","value":[["r","x",null],["w","y",1]]}';
const answer = (value: string): string => `{"type":"ok","process":0,"f":"txn","value":${value}}`;
const steps = '[["r","x",null],["w","y",1]]';

/** The messages of both readers. A reader that accepts the text has none. */
function refusalsOf(text: string, format: "edn" | "json"): readonly (string | null)[] {
  const results = [
    readHistory(text, { format }),
    readTransactions(Buffer.from(text), { format, model: "rw-register" }),
  ];
  return results.map((result) => (result instanceof MalformedHistory ? result.message : null));
}

test.each([
  [answer('[["r","x",],["w","y",1]]'), 'column 54: expected JSON: a value must come here, found "]"'],
  [answer('[["r","x" null],["w","y",1]]'), 'column 54: expected JSON: "," or "]" must come here, found "null"'],
  [answer('[["r","x":null],["w","y",1]]'), 'column 53: expected JSON: "," or "]" must come here, found ":null"'],
  [answer('[["r","x",nil],["w","y",1]]'), 'column 54: expected JSON: a value must come here, found "nil"'],
  [answer(""), 'column 44: expected JSON: a value must come here, found "}"'],
  [answer(`${steps},`), 'column 73: expected JSON: a name in double quotes must come here, found "}"'],
  [`#_${answer(steps)}`, 'column 1: expected JSON: a value must come here, found "#_"'],
  [`; ${answer(steps)}`, 'column 1: expected JSON: an event must come here, found ";"'],
])("both readers refuse the JSON %s", (line, message) => {
  expect(refusalsOf(`${call}\n${line}\n`, "json")).toEqual([`line 2, ${message}`, `line 2, ${message}`]);
});

test("both readers refuse a missing bracket, although the file lacks its last line break as a cut one does", () => {
  const event = (type: string): string => `{:type :${type}, :process 0, :value [[:w :x 1]]}`;
  for (const separator of ["\n", " "]) {
    const text = [event("invoke"), event("ok").slice(0, -1), event("invoke")].join(separator);
    const refusal = expect.stringContaining('"{" is never closed') as string;
    expect(refusalsOf(text, "edn")).toEqual([refusal, refusal]);
  }
});

test("a broken line in a log of JSON is refused", () => {
  const logged = (message: string): string => `${JSON.stringify({ message, logger_name: "jepsen.util" })}\n`;
  const text = logged("0\t:invoke\t:read\tnil") + logged("0\t:ok\t:read\t1").replace(",", " ");
  expect(readHistory(text)).toMatchObject({ line: 2, problem: expect.stringContaining("expected JSON") as string });
});

test("both readers refuse each damaged list of events that JSON.parse refuses", () => {
  const random = createRandom(1);
  const pieces = ["", ",", ":", " ", '"', "[", "]", "{", "}", "nil", ":a", "#_", ";", "0", "-", ".", "(", "'", "\\"];
  const whole = `[${call},\n${answer(steps)}]\n`;

  for (let number = 0; number < cases(20_000, 300); number++) {
    // The last bracket stays, because a list without it counts as cut short.
    const offset = random.integer(0, whole.length - 4);
    const text = whole.slice(0, offset) + random.pick(pieces) + whole.slice(offset + random.integer(0, 1));
    if (!isJson(text)) expect(refusalsOf(text, "json"), text).not.toContain(null);
  }
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
