// Shows which installed packages Minos accepts as an optional peer, and what it asks the user to install.
import { expect, test } from "vitest";
import { commandToInstall, fitsTestedVersion } from "./optional-peers.js";

test.each([
  ["a later release of the tested major version serves", "6.9.1", true],
  ["an earlier major version does not serve", "5.6.1", false],
  ["a later major version does not serve", "7.0.0", false],
  ["a package that is not installed does not serve", null, false],
])("%s as an optional peer", (_, installed, fits) => {
  expect(fitsTestedVersion(installed, "6.2.0")).toBe(fits);
});

test("the command installs only the packages that are missing", () => {
  expect(commandToInstall(["yaml"])).toBeNull();
  expect(commandToInstall(["yaml", "toy-client"])).toBe("npm install --save-dev --ignore-scripts toy-client@latest");
});
