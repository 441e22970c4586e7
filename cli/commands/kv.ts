// minos kv get|put|cas|members: one operation against a running cluster.
import { join } from "node:path";
import type { Command } from "commander";
import { exitCodes, UsageError, type ExitCode, type RunAddresses } from "../../run/index.js";
import type { Address } from "../../cluster/index.js";
import { maxBytesOf, readBounded, type JsonValue } from "../../history/index.js";
import { describeKvReply, runKv, shippedBuild, type KvCommand } from "../../system/index.js";
import type { Session } from "../cli.js";
import { durationOption } from "../options.js";
import type { Terminal } from "../terminal.js";

interface KvWords {
  readonly address?: string;
  readonly run: string;
  readonly node?: string;
  readonly timeout: number;
}

export function registerKv(program: Command, session: Session): void {
  const kv = program.command("kv").description("send get, put or cas to a running cluster, or change its members");
  const add = (words: string, description: string, read: (parts: readonly string[]) => KvCommand, to = kv): void => {
    const command = to.command(words).description(description);
    command
      .option("--address <host:port>", "a node's client address")
      .option("--run <folder>", "the folder of a run that is under way", join("store", "latest"))
      .option("--node <name>", "the node of that run to ask (default: the first)")
      .addOption(durationOption("--timeout <duration>", "how long to wait for the answer", "5s"))
      .action(async (...given: unknown[]) => {
        const parts = given.slice(0, command.registeredArguments.length).filter((part) => typeof part === "string");
        session.exitCode = await perform(read(parts), command.opts<KvWords>(), session.terminal);
      });
  };
  add("get <key>", "read a key", ([key = ""]) => ({ function: "get", key }));
  add("put <key> <value>", "write a value (JSON, or plain text)", ([key = "", value = ""]) => ({
    function: "put",
    key,
    value: parseValue(value),
  }));
  add(
    "cas <key> <expected> <new>",
    "write the new value if the present one is the expected one",
    ([key = "", expected = "", next = ""]) => ({
      function: "cas",
      key,
      expected: parseValue(expected),
      new: parseValue(next),
    }),
  );
  const members = kv.command("members").description("list, add or remove the members of a group");
  add("list [group]", "show the epoch and the members of a group (default: 0)", readGroup, members);
  const change =
    (name: "member-add" | "member-remove") =>
    ([node = ""]: readonly string[]): KvCommand => ({
      function: name,
      node: numberIn(node, /^n([1-9]\d*)$/, "a node, such as n3"),
    });
  add("add <node>", "add a running node to its group, with the disk that it has now", change("member-add"), members);
  add(
    "remove <node>",
    "remove a node from its group; after success, its disk may be wiped",
    change("member-remove"),
    members,
  );
}

const readGroup = ([group = "0"]: readonly string[]): KvCommand => ({
  function: "members",
  group: numberIn(group, /^(\d+)$/, "the number of a group"),
});

function numberIn(text: string, pattern: RegExp, expected: string): number {
  const digits = pattern.exec(text)?.[1];
  if (digits === undefined) throw new UsageError(`"${text}" is not ${expected}`);
  return Number(digits);
}

/** Parses a JSON scalar. Anything else is taken as a string. */
function parseValue(text: string): JsonValue {
  try {
    const value = JSON.parse(text) as JsonValue;
    return typeof value === "object" && value !== null ? text : value;
  } catch {
    return text;
  }
}

async function perform(command: KvCommand, words: KvWords, terminal: Terminal): Promise<ExitCode> {
  const address = addressFrom(words);
  const reply = await runKv(await shippedBuild(), address, command, words.timeout);
  terminal.out(describeKvReply(command, reply));
  terminal.document({ ...command, address, ...reply });
  // A failed operation is no violation. And only one that may still happen is unknown.
  return { ok: exitCodes.valid, fail: exitCodes.usage, info: exitCodes.unknown }[reply.outcome];
}

function addressFrom(words: KvWords): Address {
  if (words.address !== undefined) {
    const match = /^(.+):(\d+)$/.exec(words.address);
    if (match?.[1] === undefined) throw new UsageError(`--address: "${words.address}" is not host:port`);
    return { host: match[1], port: Number(match[2]) };
  }
  const file = join(words.run, "addresses.json");
  let addresses: RunAddresses;
  try {
    addresses = JSON.parse(readBounded(file, maxBytesOf.document).toString()) as RunAddresses;
  } catch {
    throw new UsageError(
      `no running cluster is known: ${file} cannot be read`,
      "give --address host:port, or start `minos run`",
    );
  }
  const name = words.node ?? Object.keys(addresses.client)[0] ?? "";
  const address = addresses.client[name];
  if (address === undefined) {
    throw new UsageError(
      `--node: that run has no node "${name}"`,
      `there are ${Object.keys(addresses.client).join(", ")}`,
    );
  }
  return address;
}
