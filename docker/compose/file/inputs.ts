// What a compose project reads of this machine, so that another one can run it.
import { dirname, relative, resolve } from "node:path";
import { parseEnv } from "node:util";
import { hideSetting, readText } from "../../../cluster/index.js";
import { keepReadable } from "../../../history/index.js";
import type { ComposeOptions } from "../test.js";
import { readProject } from "./project.js";
import { hideVariables } from "./secrets.js";

const entry = /^ *(?:export )?(\w+) *[=:] *(?:"(?:\\.|[^"])*"|'[^']*'|.*)/gm;

/** Also hides the project's secrets. `SystemSource.inputs` describes the result. */
export async function inputsOf({ file, settings = {}, ...choice }: ComposeOptions) {
  const { files, model, copies, unused, hash } = await readProject(file, choice, settings);
  const folder = dirname(resolve(files[0] ?? ""));
  const text = files.map((one) => readText(one)).join("\n");
  hideVariables(files, model, settings);
  // A password such as `garage` is no secret, and its stand-in would rename a service.
  const names = Object.entries(model.services).flatMap(([name, { image = "" }]) => [name, ...image.split(/[/:]/)]);
  for (const name of names) keepReadable(name);
  const dotenv = readText(resolve(folder, ".env")) ?? "";
  const writable = Object.values(copies);
  const ofFile = parseEnv(dotenv);
  const ofShell = Object.keys(process.env).filter((one) => !/^(?:PWD|PATH)$/.test(one));
  const isIndirect = (name: string) => name.startsWith("COMPOSE_") || dotenv.split(/\$\{?(\w+)/).includes(name);
  const idle = (await unused([...ofShell, ...Object.keys(ofFile)])).filter((name) => !isIndirect(name));
  for (const name of idle) hideSetting(name, ofFile[name] ?? "", false);
  // The rest of `.env` may be private, whatever it looks like.
  const variables = [...dotenv.matchAll(entry), ...ofShell.map((name) => [`${name}='${process.env[name]}'`, name])]
    .flatMap(([line = "", name = ""]) => (idle.includes(name) ? [] : line))
    .join("\n");
  const mounted = JSON.stringify(model).match(/(?<="(?:source|file|context)":")\/[^"]*/g) ?? [];
  // A path such as ~/.aws or /etc/localtime belongs to the machine.
  const isOwn = (path: string) => !relative(folder, path).startsWith("..") || text.includes(relative(folder, path));
  const all = [...new Set([...mounted, ...writable])];
  const paths = [...files, ...all.filter(isOwn)];
  const outside = all.filter((path) => !isOwn(path));
  return { paths, outside, writable, variables: { [resolve(folder, ".env")]: variables }, build: hash };
}
