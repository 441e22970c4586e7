// docs/workloads.md, made from the registry so that it cannot go stale.
import { groupBy } from "../checker/index.js";
import { burstOption, shapeOptions } from "../workloads/load-shape.js";
import type { Workload } from "../workloads/workload.js";

type Options = Workload["ownOptions"];

const withDefault = ({ name, default: value }: Options[number]): string =>
  `\`${name}\` (default ${JSON.stringify(value)})`;
const optionLine = (option: Options[number]): string => `- Option ${withDefault(option)}: ${option.meaning}`;

/** Listed once for all workloads. */
const shared: Options = [...shapeOptions, burstOption];
const isShared = ({ name }: Options[number]): boolean => shared.some((option) => option.name === name);

/** What the page says once for most workloads. */
const ofRegisters = {
  functions: "get,put,cas",
  question: "whether the answers are linearizable for the model `cas-register`",
};

/** `earlier` has the workloads above this one. An option is explained where it first has its meaning. */
function section(workload: Workload, earlier: readonly Workload[], title: string): string {
  const { description, functions, checker, ownOptions } = workload;
  const { keys, nodes } = workload.prefers ?? {};
  const sizes = [
    ...(keys === undefined ? [] : [keys === 1 ? "1 key" : `${keys} keys`]),
    ...(nodes === undefined ? [] : [`${nodes} nodes`]),
  ];
  const options = ownOptions.filter((option) => !isShared(option));
  const explainedIn = ({ name, meaning }: Options[number]): string | undefined =>
    earlier.find((other) => other.ownOptions.some((one) => one.name === name && one.meaning === meaning))?.name;
  const question = checker.question ?? checker.name;
  const further = `${ofRegisters.question}, and `;
  const judged = question.startsWith(further)
    ? `Also judged by ${question.slice(further.length)}`
    : `Judged by ${question}`;
  const facts = [
    ...(functions.join() === ofRegisters.functions
      ? []
      : [`- Calls ${functions.map((one) => `\`${one}\``).join(", ")}`]),
    ...(question === ofRegisters.question ? [] : [`- ${judged}`]),
    ...(sizes.length === 0 ? [] : [`- Default size: ${sizes.join(", ")}`]),
    ...[...groupBy(options, explainedIn)].flatMap(([where, some]) =>
      where === undefined ? some.map(optionLine) : `- As in \`${where}\`: ${some.map(withDefault).join(", ")}`,
    ),
  ];
  return [title, description, facts.join("\n")].join("\n\n");
}

function sections(workloads: Iterable<Workload>): string {
  const all = [...workloads].flatMap((workload) => [
    { workload, title: `## ${workload.name}` },
    ...(workload.native === undefined
      ? []
      : [{ workload: workload.native, title: `### ${workload.name}, native form` }]),
  ]);
  const inOrder = all.map(({ workload }) => workload);
  return all.map(({ workload, title }, at) => section(workload, inOrder.slice(0, at), title)).join("\n\n");
}

export function workloadsDocument(workloads: Iterable<Workload>): string {
  return `# Workloads

Choose what the clients of a run do.

\`\`\`sh
npx --no-install minos run --workload set
\`\`\`

If none fits your system, [write your own](library.md#write-a-workload). In a plan file you can set options too:

\`\`\`yaml
workload: { name: set, options: { read_share: 0.6 } }
\`\`\`

All workloads but the scenarios have these options. \`burst\` is only for workloads of registers, for native
forms, \`bank\` and your own, and for transactions, where its default is 2 and each transaction draws its own keys:

${shared.map(optionLine).join("\n")}

How clients behave:

- Each client thread uses one node, also while this node is cut off.
- Operations start at random times, drawn from the seed. If no thread is free, an operation waits,
  and the waiting counts as latency. If too many wait, Minos drops further ones and notes their
  number.
- Sets, counters, ids and locks use the [system's own functions](clients.md#native-objects) if its client has them,
  and the verdict says so. Otherwise they are built from \`get\`, \`put\` and \`cas\`. Minos then judges both:
  the answers of the store, and the objects that result from them.
- After an indeterminate operation, a thread continues as a new process with a new
  connection.
- After the faults, when the system has settled, Minos reads every key through every node.

Unless its section says otherwise, a workload calls \`get\`, \`put\` and \`cas\`, and is judged by
${ofRegisters.question}. We have measured
[which workload finds which bug](../bench/MUTANTS.md#which-workload-finds-which-bug).

${sections(workloads)}

This page is made by \`tools/generated-docs.ts\`.
`;
}
