// The fault `late-answers` lets answers reach a leader after the others have replaced it.
//
// Before it serves a read, a leader asks its followers whether it still leads. Their answers were true when they left.
// A leader that takes them for answers to a later question serves a stale read, and this fault finds that bug.
//
//   answers, to the leader       |------------------------- held -------------------------|
//   questions, from the leader             |--------------------- held ----------------------|
//   clients of the leader           read 1                                         read 2
//   the other members                        elect a leader, write   |-- for_ms --|
//
// Each of these stages waits until its effect is seen, and not for a fixed time. The fault is confirmed if answers were
// held, none arrived, and the other members have had a write acknowledged under a new leader.
import { partOf, type Cluster, type GroupLayout, type NodeName } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import { bytesOn, statusesOf } from "./observe.js";
import { linksAround, linksFrom, planLinkFault } from "./planning.js";
import { agreedLeader } from "./view.js";
import { confirmFlowing, confirmGathered, evidenceOfCut, mergeEvidence } from "./confirmation.js";
import { defineKind } from "./definition.js";

/**
 * The longest wait for a client to send the leader a read. The wait needs a limit, because the workload may have no
 * reads, or the leader may have closed its port.
 */
const maxReadWaitMs = 500;
/** Within this time, a client's request reaches the leader, and the leader's question reaches its followers. */
const travelMs = 25;

export const lateAnswers = defineKind("late-answers", {
  description:
    "Lets the followers' answers reach a leader only after it has been replaced. Minos holds back all messages to the target, which must be the leader. Once the leader has got a read and has asked its followers whether it still leads, Minos holds back its own messages too. The other members elect a new leader, and accept writes. At the end, the old leader gets a second read, and then the held answers. If it takes those old answers as a confirmation of the new read, it returns a stale value.",
  confirmedOn:
    "bytes for the old leader have been held back, a majority names another leader, and a write has been acknowledged since then",
  confirmedOff: "each link delivers bytes again",
  begins: (_, [link = ""]) => `the answers to the leader ${link.split(">")[0]} are held back`,
  ends: () => "The old leader gets the held answers",
  countsAs: () => ["late-answers", "partition"],
  layer: "links",
  needs: ["cut-stall", "replace-leader"],
  needsOfSystem: "the field `leader` in its status",
  onlyByName: true,
  unseatsLeader: () => true,
  problems: ({ target }) => (target.by === "leader" ? [] : ['it needs the target { by: "leader" }']),
  // The fault needs a leader that the other nodes of its tier can replace.
  concernsWholeGroup: (_, tiers) => tiers.some(({ members }) => members.length >= 3),
  plan: (_, [leader], view) => {
    const group = view.groups.find((layout) => view.leaders.get(layout.group) === leader);
    if (leader === undefined || group === undefined || group.members.length < 3)
      return { type: "void", reason: "only a group of three or more can replace its leader", transient: false };
    return planLinkFault(linksAround(leader, group.members), view, holdAnswers(leader, group));
  },
  draw: ({ target }) => ({ target: target(["leader"]) }),
});

function holdAnswers(leader: NodeName, group: GroupLayout): Action {
  // `questions` are the links from the leader to the other members, and `answers` are the links back.
  const questions = linksFrom(leader, group.members);
  const answers = questions.map(({ from, to }) => ({ from: to, to: from }));
  const others = questions.map(({ to }) => to);
  /** What `begin` has seen. The history keeps it as evidence. */
  const findings = { held_bytes: 0, delivered_bytes: 0, new_leader: null as NodeName | null, writes_since: 0 };
  const wereLate = (): boolean =>
    findings.held_bytes > 0 && findings.delivered_bytes === 0 && findings.writes_since > 0;

  /** Waits until a client has sent the leader a read, and the leader has had time to ask its followers. */
  async function waitForRead(control: NodeControl): Promise<void> {
    const reads = (): number => control.clients().counts(leader).readsCalled;
    const before = reads();
    control.requestBurst();
    await control.pollUntil(() => reads() > before, maxReadWaitMs);
    await control.wait(travelMs);
  }

  /** Waits until the other members have elected a new leader, and a write has been acknowledged through them. */
  async function waitUntilReplaced(cluster: Cluster, control: NodeControl): Promise<void> {
    const isElected = await control.waitForElection(async () => {
      // Only the other members are asked, because a request for the old leader's status may hang while it is cut off.
      const agreed = agreedLeader(await statusesOf(cluster, others), group);
      findings.new_leader = agreed === leader ? null : agreed;
      return findings.new_leader !== null;
    });
    if (!isElected) return;

    const writes = (): number => control.clients().writesThrough(others);
    const before = writes();
    await control.pollUntil(() => {
      findings.writes_since = writes() - before;
      return findings.writes_since > 0;
    }, control.recoveryMs);
  }

  return {
    hasSteps: true,
    callMustSucceed: true,
    async begin(cluster, control) {
      const before = await bytesOn(cluster, answers);
      await partOf(cluster, "links").cut(answers, "stall");
      await waitForRead(control);

      // Followers that still hear their leader elect no other, so now the leader's own messages are held too.
      await partOf(cluster, "links").cut(questions, "stall");
      const whenCutOff = await bytesOn(cluster, answers);
      await waitUntilReplaced(cluster, control);

      const { offered, delivered } = await bytesOn(cluster, answers);
      findings.held_bytes = offered - before.offered - (delivered - before.delivered);
      findings.delivered_bytes = delivered - whenCutOff.delivered;
    },
    async end(cluster, control) {
      try {
        await waitForRead(control);
        // The answers are released first. If the leader's questions got through, the replies would tell it that it was
        // replaced, before the old answers could mislead it.
        await partOf(cluster, "links").heal(answers);
        await control.wait(travelMs);
      } finally {
        await partOf(cluster, "links").heal([...answers, ...questions]);
      }
    },
    // The start is confirmed by `findings`, which need no traffic on each link. The end needs bytes that flow.
    isSeenOnUnusedLinks: (healed) => !healed,
    confirmOn: () =>
      confirmGathered(() => {
        const evidence = mergeEvidence(evidenceOfCut(answers, findings.delivered_bytes), { extra: { ...findings } });
        return { confirmed: wereLate(), isFinal: true, evidence };
      }),
    confirmOff: (_, beforeHeal) => confirmFlowing([...answers, ...questions], beforeHeal),
  };
}
