// Formats `minos check` commands that the user can copy.
import type { ReadOptions } from "../../history/index.js";
import { quoted } from "../command-line.js";

/** `minos check FILE` with these options. */
export function checkCommand(file: string, options: ReadOptions): string {
  const path = quoted(file.startsWith("-") ? `./${file}` : file);
  return ["minos check", path, optionWords(options)].join(" ").trimEnd();
}

/** `--model set --initial '[1]'`, quoted for a POSIX shell. */
export function optionWords({ format = "auto", keyed, failedCas, model, initial }: ReadOptions): string {
  return [
    ...(format === "auto" ? [] : ["--format", format]),
    ...(keyed === undefined ? [] : [keyed ? "--keyed" : "--no-keyed"]),
    ...(failedCas === undefined ? [] : ["--failed-cas", failedCas]),
    ...(model === undefined ? [] : ["--model", model]),
    ...(initial === undefined ? [] : ["--initial", quoted(JSON.stringify(initial))]),
  ].join(" ");
}
