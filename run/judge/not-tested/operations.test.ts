import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../../history/index.js";
import { Operations } from "./operations.js";

test("searches that find no loss do not pass a long history again and again", () => {
  const events = Array.from({ length: 24_000 }, (_, key): HistoryEvent[] => [
    { type: "invoke", time: 2 * key, process: 0, thread: 0, node: "n1", function: "get", key, input: null },
    { type: "ok", time: 2 * key + 1, process: 0, function: "get", key, output: null },
  ]);
  const history = History.of(events.flat());
  const operations = new Operations(history, { functions: ["get", "put"] });
  const search = () =>
    operations.findReadThatShowsLoss({ writtenSinceNs: 0, faultBeganNs: 0, healNs: 0, canBeLost: () => true });
  for (let pass = 0; pass < 6; pass++) expect(search()).toBeUndefined();
  const at = history.at.bind(history);
  let made = 0;
  history.at = (index) => {
    made += 1;
    return at(index);
  };
  search();
  expect(made).toBeLessThan(history.length);
});
