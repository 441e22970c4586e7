// Judges the cases of etcd's TestValidateWatch, and compares the answers with those that etcd expects.
//
//   npx tsx tools/etcd-watch-cases.ts CHECKOUT_OF_ETCD
//
// It reads the Go literals of the test. Each persisted request becomes an acknowledged write, and the watchers follow.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import "../extensions/install.js";
import { fieldOf, type JsonValue } from "../history/index.js";
import { verdictOfSteps, type OperationRow } from "../extensions/streams/watch/testing/listed.js";

/** A literal becomes an object or a list, a call becomes the list of its name and arguments, and a name a text. */
function parse(tokens: string[]): JsonValue {
  const word = /^[{(]/.test(tokens.at(-1) ?? "") ? "" : (tokens.pop() ?? "");
  if (/^(?:["\d]|true$|false$)/.test(word)) return JSON.parse(word) as JsonValue;
  const close = { "{": "}", "(": ")" }[tokens.at(-1) ?? ""];
  if (close === undefined) return word === "nil" ? null : word;
  const items: JsonValue[] = close === ")" ? [word] : [];
  const fields: Record<string, JsonValue> = {};
  for (tokens.pop(); tokens.at(-1) !== close; tokens.at(-1) === "," && tokens.pop()) {
    const [, name] = tokens.at(-2) === ":" ? tokens.splice(-2) : [];
    if (name === undefined) items.push(parse(tokens));
    else fields[name] = parse(tokens);
  }
  tokens.pop();
  return Object.keys(fields).length > 0 ? fields : items;
}

const at = (value: JsonValue, ...path: string[]): JsonValue =>
  path.reduce((one, name) => fieldOf(one, name) ?? null, value);
const list = (value: JsonValue): readonly JsonValue[] => (Array.isArray(value) ? (value as JsonValue[]) : []);

function writesOf(requests: readonly JsonValue[]): OperationRow[] {
  let revision = 1;
  return requests.map((request): OperationRow => {
    const [called, name = null, value = null] = list(request);
    if (called === "putRequest") return ["put-entry", { name, value }, ++revision];
    if (called === "deleteRequest") return ["delete-entry", { name }, ++revision];
    const puts = list(at(request, "Txn", "OperationsOnSuccess")).map((one) => at(one, "Put"));
    const input = { changes: puts.map((put) => [at(put, "Key"), list(at(put, "Value"))[1] ?? null]) };
    // No case grants a lease, so a put with one is refused.
    const isRefused = puts.some((put) => at(put, "LeaseID") !== null);
    return isRefused ? ["change-entries", input, null, "fail"] : ["change-entries", input, ++revision];
  });
}

function eventOf(call: JsonValue): JsonValue {
  const [called, name = null, ...rest] = list(call);
  const isPut = typeof called === "string" && called.startsWith("put");
  const [value = null, revision = null, created = null, old, oldRevision = null] = isPut
    ? rest
    : [null, rest[0], false, ...rest.slice(1)];
  return [revision, name, value, { created, previous: old === undefined ? null : [oldRevision, old] }];
}

function watcherOf(watch: JsonValue, watcher: number): OperationRow[] {
  const request = at(watch, "Request");
  const limit = { [at(request, "WithPrefix") === true ? "prefix" : "name"]: at(request, "Key") ?? "" };
  const answers = list(at(watch, "Responses")).map((response): OperationRow => {
    const progress = at(response, "IsProgressNotify") === true ? at(response, "Revision") : null;
    const output = { events: list(at(response, "Events")).map(eventOf), progress };
    return at(response, "Error") === null ? ["events", { watcher }, output] : ["events", { watcher }, null, "fail"];
  });
  return [["watch", { watcher, from: at(request, "Revision"), ...limit }], ...answers];
}

const [checkout] = process.argv.slice(2);
if (checkout === undefined) throw new Error("name a checkout of https://github.com/etcd-io/etcd");
const source = readFileSync(join(checkout, "tests/robustness/validate/validate_test.go"), "utf8");
const table = source.slice(source.indexOf("\t}{", source.indexOf("func TestValidateWatch")) + 2);
const tokens = (table.match(/"[^"\n]*"|\/\/.*|[\w.[\]&]+|[{}(),:]/g) ?? []).filter((one) => !one.startsWith("//"));
const counts: Record<string, number> = {};
for (const one of list(parse(tokens.reverse()))) {
  const watches = list(at(one, "reports")).flatMap((report) => list(at(report, "Watch")));
  const steps = [...writesOf(list(at(one, "persistedRequests"))), ...watches.flatMap(watcherOf)];
  const { valid, violations, unknown } = verdictOfSteps(steps);
  const isFaulty = Array.isArray(at(one, "expectError"));
  const result = `${isFaulty ? "faulty" : "correct"}: ${valid === "unknown" ? valid : valid ? "valid" : "violation"}`;
  counts[result] = (counts[result] ?? 0) + 1;
  console.log([result, JSON.stringify(at(one, "name")), violations[0]?.class ?? unknown[0]?.message ?? ""].join(" | "));
  if (isFaulty !== (valid === false) || unknown[0]?.code === "malformed") process.exitCode = 1;
}
console.log(counts);
