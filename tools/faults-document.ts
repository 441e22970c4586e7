// docs/faults.md, made from the definitions of faults.
import { compositions } from "../nemesis/compositions.js";
import { defaultExecutorLimits } from "../nemesis/executors/contract.js";
import { groupTargets } from "../nemesis/faults/fields.js";
import { builtInKinds } from "../nemesis/faults/index.js";
import { partitionShapes, shapeNamed } from "../nemesis/faults/partition-shapes.js";
import { modes } from "../nemesis/faults/partitions.js";
import { presets } from "../nemesis/generators/index.js";
import { merged, table } from "./table.js";

const code = (text: string): string => `\`${text}\``;

const changesOfLoad = `### Changes of the load

A steady load of small writes from quick clients keeps a system on its main path, and repairs many mistakes before anyone sees them.
Three faults change the load of any workload, and harm no node. A [hunt](hunt.md) draws them as backgrounds of its [trials](#trials), and
also lets clients hang up in the middle of their writes, by \`client-death\` with \`within_ms\`.

\`\`\`yaml
faults:
  - { kind: large-values, bytes: 4096, target: { by: all }, at_ms: 1000, for_ms: 8000 }
  - { kind: slow-clients, bytes_per_s: 4000, target: { by: all }, at_ms: 1000, for_ms: 8000 }
  - { kind: load-pause, of: writes, target: { by: all }, at_ms: 15000, for_ms: 5000 }
\`\`\`

**Slow clients** connect anew, through the [relays](client-libraries.md#the-faults) of the faults of connections, so any client can be one.

- With HTTP/2 and gRPC, the relay holds back the flow-control window. With other protocols, and inside TLS, it reads slowly from
  the socket. A server without acknowledgements of its own notices that only after a few megabytes.
- A slow client waits 30 s longer for an answer, so its transaction can stay open across another fault. If your library keeps a
  time-out of its own, the client stops being slow after its first indeterminate operation.
- The workload \`watch\` writes more meanwhile, and keeps its watchers open. After the fault, they get all that has piled up.
- The fault's last event counts how often a relay has held bytes back, as \`times_held_back\`.

**Large values** are written by the workloads of registers, and by \`log\`, \`queue\` and \`watch\`. The system must state \`maxValueBytes\`, or
[the client](clients.md#describe) \`max_value_bytes\`.

- Sizes lie between an eighth of \`bytes\` and \`bytes\`. All large values together get 4 MiB at once, and then 128 KiB a second.
- The history has a label, such as \`"17 in 4096 bytes"\`, and the system gets a text of that size. Minos compares each byte that comes
  back. A wrong text appears as \`"17 in 4096 bytes, damaged from byte 512 on"\`, which no client has written.

**A pause** holds back what the workload would send, and sends it afterwards.

- Between two [paced](deep.md#the-pace) faults, Minos still reads each key. During a pause, it does not also wait for a write.
- Operations that were due during a pause do not count as dropped, and no fault waits for them.
- The field \`idle_ms\` and the fault \`kill-after\` pause the load in the same way.
`;

/** Builds the page. `clusters` is the section on which cluster supports which fault; `example` a module. */
export function faultsDocument(clusters: string, example: string): string {
  const { confirmMs, resolveMs, unusedMs } = defaultExecutorLimits;
  const kinds = [...builtInKinds.values()];
  const asking = kinds.filter(({ needsOfSystem }) => needsOfSystem !== undefined);
  return `# Faults

Choose what goes wrong during a run.

\`\`\`sh
npx --no-install minos run --nemesis kill,partition
\`\`\`

\`--nemesis\` takes kinds of faults, or a [preset](#presets). You can also list faults in a plan file:

\`\`\`yaml
faults:
  - { kind: kill, target: { by: leader, group: 0 }, at_ms: 4000, for_ms: 2000 }
  - { kind: partition, shape: halves, mode: stall, group: 0, scope: group, at_ms: 12000, for_ms: 2000 }
\`\`\`

\`at_ms\` counts from the start of the load, and \`for_ms\` from the moment when the fault is confirmed.
\`docs/schemas/fault.schema.json\` describes all fields.

## Presets

${presets.map(({ name, description }) => `- ${code(name)}: ${description}`).join("\n")}

Each replication group gets faults of its own.

## Kinds

${table(
  ["kind", "what it does"],
  kinds.map(({ kind, description }) => [code(kind), description]),
)}

${clusters}
${changesOfLoad}
### Faults that need something of your system

${table(
  ["kinds", "the description must have"],
  merged(asking.map(({ kind, needsOfSystem = "" }) => [code(kind), needsOfSystem])),
)}

## Targets

| \`by\` | which nodes it means when the fault starts |
| --- | --- |
| \`name\` | those listed in \`nodes\` |
| \`random\` | \`count\` random nodes |
| \`all\` | every node |
${Object.entries(groupTargets)
  .map(([by, meaning]) => `| ${code(by)} | of the \`group\`: ${meaning} |`)
  .join("\n")}

\`group\` is a number from 0, or \`"random"\`.

Instead of a node you can name a role. \`role-1-of-0\` is the leader of group 0 when the first fault of the
\`series\` starts; \`role-2-of-0\` and so on are its other members, in random order. A role means the same
node during the whole series, even if another node leads later.

## Shapes of partitions

${table(
  ["shape", "which links are cut", "fewest nodes"],
  partitionShapes.map((shape) => {
    const { description, minMembers } = shapeNamed(shape);
    return [code(shape), description, String(minMembers)];
  }),
)}

With \`scope: group\` a shape applies to the members of one group, with \`scope: all\` to all nodes.

To choose links yourself, write \`shape: custom\` and \`links: ["n1>n2", "n3>n1"]\` instead of \`group\` and
\`scope\`. \`n1>n2\` cuts the bytes that n1 sends to n2, whichever of them opened the connection. TCP's own
acknowledgements still pass.

## Modes of partitions

${table(
  ["mode", "what happens to bytes"],
  Object.entries(modes).map(([mode, { bytes }]) => [code(mode), bytes]),
)}

## Compositions

In a plan file you can combine faults (\`docs/schemas/composition.schema.json\`). Minos expands each
composition before the run, so the stored plan lists single faults.

${compositions
  .map(({ description, example }) => `- ${description}\n\n  \`\`\`json\n  ${JSON.stringify(example)}\n  \`\`\``)
  .join("\n")}

For several faults at once you need no composition: let their times overlap.

## Sequences

Many bugs need a second fault before the system has recovered from the first. In a [paced](deep.md#the-pace) list, a fault with
\`start_ms\` is a *step*, and the steps of one \`series\` overlap. Minos requires service only after the last has ended.

\`\`\`yaml
faults:
  - { kind: pause, target: { by: leader, group: 0 }, series: a, start_ms: 0, for_ms: 3000, at_ms: 0, paced: true }
  - { kind: pause, target: { by: leader, group: 0 }, series: a, start_ms: 0, when: new-leader, for_ms: 2000, at_ms: 0, paced: true }
\`\`\`

- \`when\` is \`new-leader\`, or a [transition](#faults-inside-a-transition) such as \`catch-up\`. \`wait_ms\` adds a delay to that.
- With \`until: new-leader\`, a step ends as soon as the leader is replaced. With \`until: last-step\`, it ends with the other steps.
- With \`election_ms\`, a step's times scale with the elections that the run has seen. The history keeps the scaled times.
- Steps may leave each other no target or no traffic. Such a step does not count, and a third of all must show an effect.

### Faults inside a transition

A *transition* is a short period in which a system runs code that normal service never runs. In a run with paced faults, Minos
recognises five kinds, and a step can wait for each with \`when\`.

| transition | from | until | what it needs of the system |
| --- | --- | --- | --- |
| \`election\` | a member knows no leader, and no majority names one | a majority names the winner | \`leader\` in the status |
| \`catch-up\` | a node that was down, paused or cut off gets bytes from a leader | it no longer gets more bytes than the others, and its \`decidedIndex\` no longer lags | nothing |
| \`snapshot-transfer\` | its first sign in a log or a status | its last sign | [\`snapshotLines\` or \`receivesSnapshot\`](system-module.md#admin-actions-and-thresholds) |
| \`start\` | a new process runs | the node is ready | nothing |
| \`shutdown\` | the node gets the stop signal | it exits | nothing |

This sequence slows the links of a follower, lets it miss some writes, and kills its source while it catches up:

\`\`\`yaml
faults:
  - { kind: latency, target: { by: name, nodes: [role-2-of-0] }, latency_ms: 150, jitter_ms: 0, until: last-step,
      series: a, start_ms: 0, for_ms: 9000, at_ms: 0, paced: true }
  - { kind: kill, target: { by: name, nodes: [role-2-of-0] }, series: a, start_ms: 300, for_ms: 3000, at_ms: 0, paced: true }
  - { kind: kill, target: { by: name, nodes: [transition-peer] }, when: catch-up, wait_ms: 200,
      series: a, start_ms: 3300, for_ms: 3000, at_ms: 0, paced: true }
\`\`\`

- \`transition-node\` is the node that catches up, starts or shuts down, or a candidate. \`transition-peer\` is its source, a voter,
  or else another member. Both names also work in \`links\`.
- A step waits only while an earlier step is on, or a node starts or catches up. If the transition does not come, a step with one of these
  two names is skipped, which never makes a run unknown. Any other step begins all the same.
- Most transitions last only milliseconds, so stretch them with \`latency\`, \`link-latency\`, or \`slow-call\` with \`latency_ms\`.
  A later step may cut the slow links, and may stop or pause the slow node. It may also kill or pause a node that is shutting down.

The history has one runner event \`transition\` for each that Minos has seen, with its nodes, its group and its times. A catch-up counts only if
the node has missed acknowledged writes. Groups on the same nodes share one catch-up, unless their statuses have a \`decidedIndex\`.

A transition counts as *interrupted* if a confirmed fault began while it was known to be under way, at a node or link that took part.
The fault that caused it does not count, and neither does one that only slows it. A transition that falls between two looks of Minos
has no known length, so the true number may be higher.

## Trials

A *trial* is a few consecutive paced faults, the recovery from them, and a look at the result. [\`deep\`](deep.md) and [hunts](hunt.md) consist
of trials, and the verdict says in which one a violation showed. In a list of your own, give the faults of a trial the same number in \`trial\`:

\`\`\`yaml
faults:
  - { kind: latency, target: { by: follower, group: 0 }, latency_ms: 50, trial: 1, background: true, for_ms: 1500, at_ms: 0, paced: true }
  - { kind: kill, target: { by: leader, group: 0 }, trial: 1, for_ms: 1500, at_ms: 0, paced: true }
\`\`\`

- The history marks each trial with the runner's events \`trial-begin\` and \`trial-end\`. What happens until the next trial begins still belongs to it.
- A fault with \`background: true\` begins with its trial. The other faults follow after its \`for_ms\`, and it ends when they have ended.
- A background fault ends earlier if another fault needs one of its links or nodes, or if the system does not soon serve between two faults.
  So no system has to recover while such a fault is on.
- A fault that finds no target or shows no effect tests nothing, and the verdict warns of it. The run is unknown if that happens to more than half of
  the faults that are no steps and no background, or if a fault is not seen to end.

## Rules for schedules

- Presets target groups of three or more. \`standard\`, \`crashes\`, \`partitions\` and \`gentle\` also target one or two nodes that have no leader.
- A fault lasts at least three operation timeouts, unless it has \`glitch: true\`.
- At least four election timeouts separate two disturbances of one group. Faults that overlap, or
  belong to one \`series\`, count as one disturbance.
- All faults end with the load. Then Minos starts every node, and waits until every link delivers.
- If a fault takes longer than planned, later faults of its group move back.

## How Minos confirms a fault

Minos does not trust the answer of a call. It looks at processes, sockets and byte counts until it sees
that the fault began, and later that it ended. The history records both, with the evidence.

${table(
  ["kinds", "it began when", "it ended when"],
  merged(kinds.map(({ kind, confirmedOn, confirmedOff }) => [code(kind), confirmedOn, confirmedOff])),
)}

- If nothing is seen within ${confirmMs / 1000} s, the fault is \`unconfirmed\` and ends at once. A system can ask for more time
  to start or stop (\`timing.bootTimeoutMs\`, \`timing.stopTimeoutMs\`).
- If a fault finds no target within ${resolveMs / 1000} s or four election timeouts, whichever is longer, it is skipped. The history records that as the stage \`void\`.
- A run with an unconfirmed or skipped fault is unknown, [with an exception for long runs](test-strength.md#requirements).
- A link can show nothing if for ${unusedMs / 1000} s it carries too few bytes. The evidence marks such links as
  \`unused\`, and a fault that hit only such links does not count.

## A fault of your own

\`defineFault\` makes a kind that Minos draws, confirms and reports like its own:

\`\`\`js
${example}\`\`\`

- The seed draws each of the \`fields\`: a whole number from \`{ min, max }\`, or a string from a list.
- Each run gets it at least once. Minos refuses a load that is too short for that.
- It targets one member of a group. \`target: "leader"\`, or another [target](#targets) of a group, changes that.
- \`start\` gets the cluster, the nodes and the fields. Minos then calls \`seenOn\` until it confirms, later \`heal\`,
  and then \`seenOff\` until it confirms. Both give \`true\`, \`false\` or \`{ confirmed, evidence }\`.
- Each of these four steps has ${confirmMs / 1000} s. If one fails or takes longer, the verdict is unknown. Minos cannot undo your
  fault, so it requires no recovery unless the fault is seen off.
- In a simulation, use only the cluster's parts: virtual time does not wait for files or sockets.

For the command line, add the kind to [your system](system-module.md) as \`faults: [flood]\`. Then \`--nemesis kill,flood\` and
plan files can name it, and \`minos run --plan RUN/plan.json --allow-code\` repeats a run.

This page is made by \`tools/generated-docs.ts\`.
`;
}
