// Shows what the refusal of an option quotes.
import { expect, test } from "vitest";
import { parseOption } from "./options.js";

test.for(["TOKEN=Zx81kQp0aa=", "TOKEN=Zx,81kQp0aa", "TOKEN=Zx81 kQp0aa"])(
  "the refusal of --set %s does not quote the value, which may be a secret",
  (given) => {
    expect(() => parseOption("settings", given, "--set")).toThrow(/"TOKEN=…" is not valid.*in the environment/);
  },
);
