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

const severalAtOnce = `## Several workloads at once

Name several workloads, and they run at the same time on one cluster. Each fault is then tried against all of them.

\`\`\`sh
npx --no-install minos run --workload register,set,list-append
\`\`\`

In the library, use \`combineWorkloads([workloads.register, workloads.set])\`. In a plan file, the options of each workload go
under its name:

\`\`\`yaml
workload: { name: "register,set", options: { set: { read_share: 0.6 } } }
\`\`\`

| what | how it is divided |
| --- | --- |
| keys | The first workload has \`k100\`, \`k101\` and so on, and the second \`k110\`, \`k111\` and so on. Each gets \`--keys\` keys, or fewer if its default size is smaller |
| rate | \`--rate\` is that of the whole run. The first workload gets four shares, and each other one gets two. One that calls the same functions as an earlier one gets only one share |
| threads | \`--concurrency\` is that of the whole run too. Each workload gets two threads on each node if there are enough, and the rest is divided like the rate. The default grows with the number of workloads |
| consistency | An isolation level holds for the workloads with transactions, and any other model for the rest |
| [requirements](test-strength.md) | The plan has those of the whole run. Each workload must also complete its share of the operations, and meet the requirements on its contention and its reads by itself |

Each workload's checker sees only that workload's operations. Each workload needs its own final reads, and a fault that has
tested it. So a workload that did nothing makes the run unknown, however busy the others were. Crashes, faults and the recovery are
judged for the whole run.

A violation or a reason for an unknown verdict names its workload, in its message and in the field \`workload\`. The list
\`workloads\` in \`verdict.json\` and in \`--json\` has a verdict for each workload, and what it has [not tested](verdict.md#what-a-run-has-tested) although another one has.

Workloads that could disturb each other would accuse a correct system. So Minos refuses to run these together:

- The scenarios and \`log-transactions\` always run alone.
- So does [your own workload](library.md#write-a-workload), if it calls a function that no workload on this page has, or runs transactions.
  Give it \`keepsToKeys: true\` if none of its operations reads or changes what belongs to another key.
- With one key, every workload runs alone, because a system with a single register may ignore the key.
- Workloads must not need different isolation levels, or more isolation than the run promises. Under a model that is weaker than
  linearizability, all of them must be judged by that model.

A [hunt](hunt.md) runs all workloads that fit, in as few such sets as it can. It takes only one of \`register\`, \`read-write\`,
\`mixed\`, \`failover\` and \`cas-contention\`. These send the same requests to the same checker in another mix, so each further one
would only take clients and rate from the others.`;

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
- Faults can [change the load](faults.md#changes-of-the-load) of any workload: they pause it, let it only read, or let clients
  read slowly. Registers, logs, queues and watches can also write large values.
- After the faults, when the system has settled, Minos reads every key through every node.

Unless its section says otherwise, a workload calls \`get\`, \`put\` and \`cas\`, and is judged by
${ofRegisters.question}. We have measured
[which workload finds which bug](../bench/MUTANTS.md#which-workload-finds-which-bug).

${severalAtOnce}

${sections(workloads)}

This page is made by \`tools/generated-docs.ts\`.
`;
}
