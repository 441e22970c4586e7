import { expect, test } from "vitest";
import { settingsOf } from "./switches.js";

test("a switch gives its settings only if it is on, and another threshold gives its number", () => {
  const switches = { compressed: ["compression gzip"], lazy: ["lazy yes"] };

  const settings = settingsOf({ compressed: 1, lazy: 0, size: 0 }, switches, (name, value) => `${name} ${value}`);

  expect(settings).toEqual(["compression gzip", "size 0"]);
});
