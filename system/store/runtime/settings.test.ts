import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseSettings, settingsHelp } from "./settings.js";

test("a later value wins, and the others keep their defaults", () => {
  expect(parseSettings("reads=log,sessions=3,reads=lease")).toMatchObject({
    reads: { mode: "lease", clockBoundMs: 25 },
    limits: { sessions: 3, snapshotEvery: 25_000 },
  });
});

test("docs/systems.md lists every setting with its default", () => {
  const page = readFileSync("docs/systems.md", "utf8");
  for (const { name, usual, meaning } of settingsHelp)
    expect(page).toContain(`| \`${name}\` | \`${usual}\` | ${meaning} |`);
});

test.each([
  ["read=log", 'no setting "read"; it has reads, '],
  ["reads=fast", "not one of log, index, lease"],
  ["sessions=0", "at least 1"],
  ["spares", 'spares is ""'],
])("%s is refused", (text, message) => expect(() => parseSettings(text)).toThrow(message));
