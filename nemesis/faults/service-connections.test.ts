// What the evidence of a broken connection between two services says about the request that was hit.
import { expect, test } from "vitest";
import { commandIn } from "./service-connections.js";

test.each([
  ["a statement of PostgreSQL is named by its verb", "Q\0\0\0\x0bcommit\0", "COMMIT"],
  ["any command of Redis is named", "*3\r\n$5\r\nBRPOP\r\n$4\r\njobs\r\n$1\r\n1\r\n", "BRPOP"],
  ["a key of Redis does not pass for a verb of SQL", "*2\r\n$3\r\nGET\r\n$6\r\nupdate\r\n", "GET"],
  ["a login to Redis shows no password", "*2\r\n$4\r\nAUTH\r\n$7\r\nexample\r\n", "AUTH"],
  ["a request of another protocol shows nothing", "p\0\0\0\x0cexample\0", undefined],
])("%s", (_, request, command) => {
  expect(commandIn(Buffer.from(request, "latin1"))).toBe(command);
});
