// The options and the sections of docs/workloads.md, made from the registry so that they cannot go stale.
import { burstOption, shapeOptions } from "../workloads/load-shape.js";
import type { Workload } from "../workloads/workload.js";
import { filled } from "./filled.js";
import { wrapped } from "./prose.js";
import { table } from "./table.js";

type Option = Workload["ownOptions"][number];

const code = (text: string): string => `\`${text}\``;
const defaultOf = ({ default: value }: Option): string =>
  code(typeof value === "string" ? value : JSON.stringify(value));

/** The page explains these options once for all workloads. */
const sharedOptions: readonly Option[] = [...shapeOptions, burstOption];
const isShared = ({ name }: Option): boolean => sharedOptions.some((option) => option.name === name);

const sharedItem = (option: Option): string =>
  wrapped(`- **${code(option.name)}** (default ${defaultOf(option)}). ${option.meaning}`, "  ");

/** What the workload calls, what its checker asks, and the size of its runs if that differs from the usual one. */
function factsOf({ functions, checker, prefers }: Workload): string {
  const facts = [
    `**Functions:** ${functions.map(code).join(", ")}`,
    `**Minos checks** ${checker.question ?? checker.name}.`,
  ];

  const sizes: string[] = [];
  if (prefers?.keys !== undefined) sizes.push(prefers.keys === 1 ? "1 key" : `${prefers.keys} keys`);
  if (prefers?.nodes !== undefined) sizes.push(`${prefers.nodes} nodes`);
  if (sizes.length > 0) facts.push(`**Default size:** ${sizes.join(", ")}`);

  return facts.map((fact) => wrapped(`- ${fact}`, "  ")).join("\n");
}

function section(title: string, workload: Workload): string {
  const paragraphs = workload.description.split("\n\n").map((paragraph) => wrapped(paragraph));
  const parts = [title, ...paragraphs, factsOf(workload)];

  const rows = workload.ownOptions
    .filter((option) => !isShared(option))
    .map((option) => [code(option.name), defaultOf(option), option.meaning]);
  if (rows.length > 0) parts.push(table(["option", "default", "meaning"], rows));

  return parts.join("\n\n");
}

export function workloadsDocument(workloads: Iterable<Workload>): string {
  const sections = [...workloads].flatMap((workload) => [
    section(`## ${workload.name}`, workload),
    ...(workload.native === undefined ? [] : [section(`### ${workload.name}, native form`, workload.native)]),
  ]);
  return filled("docs/workloads.md", {
    options: sharedOptions.map(sharedItem).join("\n"),
    workloads: sections.join("\n\n"),
  });
}
