import { Command } from "commander";
import { expect, test } from "vitest";
import { typedOptions } from "./typed-options.js";

test("the next command repeats the options that the user has typed, and no default", () => {
  const command = new Command()
    .option("--client <command>")
    .option("--results <folder>", "", "results")
    .option("--compose <file>")
    .option("--json");
  command.setOptionValueWithSource("compose", "compose.yaml", "config");

  command.parse(["--client", "python3 client.py", "--json"], { from: "user" });

  expect(typedOptions(command)).toEqual(["--client 'python3 client.py'"]);
});
