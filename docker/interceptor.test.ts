// Which command Minos puts behind its wrappers. It must be the one that the engine would have run without them.
import type Docker from "dockerode";
import { expect, test } from "vitest";
import { effectiveCommand } from "./interceptor.js";

const Config = { Entrypoint: ["prepare"], Cmd: ["serve"] };
const docker = { getImage: () => ({ inspect: async () => ({ Config }) }) } as unknown as Docker;

test.each<[string, string[] | null, string[] | null, string[]]>([
  ["no settings of its own", null, null, ["prepare", "serve"]],
  ["a command", null, ["own"], ["prepare", "own"]],
  ["an entry point", ["own"], null, ["own"]],
  ["an empty entry point and a command", [], ["own"], ["own"]],
  ["an empty word as its entry point, and a command", [""], ["own"], ["own"]],
  ["an empty entry point and no command", [], null, ["serve"]],
])("a container with %s keeps the command that the engine gives it", async (_, Entrypoint, Cmd, expected) => {
  expect(await effectiveCommand(docker, { Image: "db", Entrypoint, Cmd })).toEqual(expected);
});
