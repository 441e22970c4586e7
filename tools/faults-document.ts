// Fills the lists and tables of docs/faults.md and docs/fault-kinds.md from the definitions of faults. The text around
// them is not generated.
import { readFileSync } from "node:fs";
import { stringify } from "yaml";
import { compositions } from "../nemesis/compositions.js";
import { defaultExecutorLimits } from "../nemesis/executors/contract.js";
import { subjects, type FaultDefinition } from "../nemesis/faults/definition.js";
import { groupTargets } from "../nemesis/faults/fields.js";
import { builtInKinds } from "../nemesis/faults/index.js";
import { partitionShapes, shapeNamed } from "../nemesis/faults/partition-shapes.js";
import { modes } from "../nemesis/faults/partitions.js";
import { presets } from "../nemesis/presets.js";
import { faultTable } from "./fault-table.js";
import { filled } from "./filled.js";
import { table } from "./table.js";

/** What the pages tell of a kind of fault. */
type Kind = Pick<
  FaultDefinition,
  "kind" | "layer" | "subject" | "description" | "confirmedOn" | "confirmedOff" | "needsOfSystem"
> & {
  readonly schema: object;
};

const code = (text: string): string => `\`${text}\``;

const subjectOf = ({ subject, layer }: Kind): string => subject ?? subjects[layer];

/** The headings under which the pages list the kinds. Those that extensions bring follow the standard ones. */
const headings = [...new Set([...Object.values(subjects), ...[...builtInKinds().values()].map(subjectOf)])];

const kindsAbout = (subject: string): readonly Kind[] =>
  [...builtInKinds().values()].filter((kind) => subjectOf(kind) === subject);

function overviewOfKinds(): string {
  const link = ({ kind }: Kind): string => `[${code(kind)}](fault-kinds.md#${kind})`;
  const lines = headings.map((subject) => `- **${subject}:** ${kindsAbout(subject).map(link).join(", ")}`);
  return lines.join("\n");
}

function targetsTable(): string {
  const inGroup = Object.entries(groupTargets).map(([by, meaning]) => [code(by), code("group"), meaning]);
  return table(
    ["`by`", "further field", "the nodes that it means"],
    [
      ["`name`", "`nodes`", "the listed nodes"],
      ["`random`", "`count`", "that many random nodes"],
      ["`all`", "", "every node"],
      ...inGroup,
    ],
  );
}

function shapesTable(): string {
  const rows = partitionShapes.map((shape) => {
    const { description, minMembers } = shapeNamed(shape);
    return [code(shape), description, String(minMembers)];
  });
  return table(["shape", "which links are cut", "fewest nodes"], rows);
}

/** Writes a value as an entry of a list in a plan file. One line of JSON would be too wide for the site. */
const asListEntry = (value: unknown): string => stringify([value], { aliasDuplicateObjects: false });

function compositionSections(): string {
  const sections = compositions.map(
    ({ composition, description, example }) =>
      `**${code(composition)}**: ${description}\n\n\`\`\`yaml\n${asListEntry(example)}\`\`\``,
  );
  return sections.join("\n\n");
}

function limitsOfConfirmation(): string {
  const { confirmMs, resolveMs, unusedMs } = defaultExecutorLimits;
  return `- **Minos sees no effect within ${confirmMs / 1000} s.** The fault is \`unconfirmed\`, and ends at once. If your nodes need longer to start
  or to stop, raise \`timing.bootTimeoutMs\` or \`timing.stopTimeoutMs\`.
- **The fault finds no target**, for example because the group has no leader. Minos waits for ${resolveMs / 1000} s or for four election timeouts,
  whichever is longer, and then skips the fault. The history records that as the stage \`void\`.
- **A link carries too few bytes for ${unusedMs / 1000} s.** Nobody can see whether an idle link is cut, so the evidence marks the link as \`unused\`.
  A fault that has hit only unused links does not count.`;
}

export function faultsDocument(): string {
  const modeRows = Object.entries(modes).map(([mode, { bytes }]) => [code(mode), bytes]);
  return filled("docs/faults.md", {
    presets: presets.map(({ name, description }) => `- **${code(name)}**: ${description}`).join("\n"),
    kinds: overviewOfKinds(),
    targets: targetsTable(),
    shapes: shapesTable(),
    modes: table(["mode", "what happens on a cut link"], modeRows),
    compositions: compositionSections(),
    limits: limitsOfConfirmation(),
    example: `\`\`\`js\n${readFileSync("examples/library/own-fault.mjs", "utf8")}\`\`\``,
  });
}

/** The parts of a Valibot schema that hold its fields. A partition has one of two sets of fields, as `options`. */
interface SchemaOfKind {
  readonly entries?: Readonly<Record<string, { readonly type: string }>>;
  readonly options?: readonly SchemaOfKind[];
}

/** Names the fields of a kind, without the times that all kinds have. */
function fieldsOf({ entries = {}, options }: SchemaOfKind): string {
  if (options !== undefined) return options.map(fieldsOf).join("; or ");

  const own = Object.entries(entries).filter(([name]) => name !== "kind");
  const namesOf = (areOptional: boolean): string =>
    own.flatMap(([name, { type }]) => (type.endsWith("optional") === areOptional ? code(name) : [])).join(", ");
  return namesOf(true) === "" ? namesOf(false) : `${namesOf(false)}, and optionally ${namesOf(true)}`;
}

export function faultKindsDocument(): string {
  const support = faultTable();

  const sectionOf = ({ kind, description, schema, needsOfSystem, confirmedOn, confirmedOff }: Kind): string => {
    const cells = Object.entries(support.find((row) => row.kind === kind)?.cells ?? {});
    const backends = cells.flatMap(([backend, cell]) => (cell === "yes" ? backend : []));
    const facts = [
      `**Fields:** ${fieldsOf(schema)}`,
      // The backends are those of the included store, which lacks what a few kinds need on any backend.
      ...(backends.length === 0 ? [] : [`**Backends:** ${backends.join(", ")}`]),
      ...(needsOfSystem === undefined ? [] : [`**The system needs** ${needsOfSystem}.`]),
      `**Minos counts the fault as begun when** ${confirmedOn}.`,
      `**Minos counts it as ended when** ${confirmedOff}.`,
    ];
    return `### ${code(kind)}\n\n${description}\n\n${facts.map((fact) => `- ${fact}`).join("\n")}`;
  };

  const sections = headings.flatMap((subject) => [`## ${subject}`, ...kindsAbout(subject).map(sectionOf)]);
  return filled("docs/fault-kinds.md", { kinds: sections.join("\n\n") });
}
