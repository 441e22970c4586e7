// Files of variables are read as Docker Compose reads them, and a written line gives its value back.
import { expect, test } from "vitest";
import { envFileLine, parseEnvFile } from "./env-file.js";

test.each([
  ["a comment ends a bare value", "A=x y # note\n# B=1", { A: "x y" }],
  ["a colon and `export` are allowed", "export A=1\r\nB: 2\r\n", { A: "1", B: "2" }],
  ["single quotes keep a dollar sign", "A='$OUTER'", { A: "$OUTER" }],
  ["double quotes have escapes and may span lines", 'A="a\\n\\$b\nC=c"', { A: "a\n$b\nC=c" }],
  ["a reference may have a default", "A=1\nB=$A-${OUTER}-${NONE:-${A}}-$$", { A: "1", B: "1-o-1-$" }],
  ["a name without a value is passed on", "OUTER\nNONE", { OUTER: "o" }],
])("in a file of variables, %s", (_, text, variables) => {
  expect(parseEnvFile(text, { OUTER: "o" })).toEqual(variables);
});

test.each(["", "a b # c", "$A", 'it\'s \\ "$A"', "two\nlines"])("the line for %j gives that value back", (value) => {
  expect(parseEnvFile(envFileLine("A", value), {})).toEqual({ A: value });
});
