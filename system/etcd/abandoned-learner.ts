// The admin action `abandon-learner`: an operator adds a learner that never starts, corrects its address, and gives it up.
// A learner has no vote, so this changes the members during any fault without changing the majority. Meanwhile a script
// keeps trying to promote the learner, which etcd must refuse both before and after the removal.
import { setTimeout as elapse } from "node:timers/promises";
import type { AdminAction, MissingEffect } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { ask, type Caller } from "./admin-actions.js";
import { memberAddition, memberList, memberUpdate } from "./grpc/fields.js";
import { Message } from "./grpc/protobuf.js";

const service = "/etcdserverpb.Cluster";

/** Two addresses on the member's own machine at which no peer listens. */
const deadUrls = ["http://127.0.0.1:1", "http://127.0.0.1:2"] as const;
const retryEveryMs = 250;

/** The members in the asked member's own copy. */
export async function listMembers(channel: Caller): Promise<readonly Message[]> {
  const answer = await channel.call(`${service}/MemberList`, []);
  return answer.all(memberList.members).map((bytes) => new Message(bytes));
}

/** etcd allows only one learner, so one that a fault has kept the action from removing would block all others. */
export async function removeAbandonedLearners(channel: Caller): Promise<null> {
  for (const member of await listMembers(channel)) {
    if (deadUrls.some((url) => url === member.text(memberList.peerUrl)))
      await channel.call(`${service}/MemberRemove`, [[memberList.id, { id: member.id(memberList.id) }]]);
  }
  return null;
}

/** Returns the learner's id. etcd refuses a new member until all others have been connected for 5 s, so this waits. */
async function addLearner(channel: Caller, url: string, signal: AbortSignal): Promise<string> {
  for (;;) {
    try {
      const answer = await channel.call(`${service}/MemberAdd`, [
        [memberAddition.peerUrl, url],
        [memberAddition.isLearner, 1],
      ]);
      return answer.message(memberAddition.member)?.id(memberList.id) ?? "";
    } catch (error) {
      if (!/unhealthy cluster/.test(messageOf(error))) throw error;
    }
    await elapse(retryEveryMs, undefined, { signal });
  }
}

/** A member answers a change only when it has applied it, so its own list must show each step. */
export async function addAndRemoveLearner(
  channel: Caller,
  signal: AbortSignal,
): Promise<MissingEffect | { readonly learner: string }> {
  const [firstUrl, correctedUrl] = deadUrls;
  await removeAbandonedLearners(channel);
  const id = await addLearner(channel, firstUrl, signal);

  const tryToPromote = () => channel.call(`${service}/MemberPromote`, [[memberList.id, { id }]]).catch(() => undefined);
  const checkList = async (step: string, expected: string): Promise<MissingEffect | null> => {
    const listed = describeMember((await listMembers(channel)).find((member) => member.id(memberList.id) === id));
    if (listed === expected) return null;
    return { missing_effect: `after the ${step} of the learner, it lists ${listed} instead of ${expected}` };
  };

  const ofAddition = await checkList("addition", learnerAt(firstUrl));
  if (ofAddition !== null) return ofAddition;

  await channel.call(`${service}/MemberUpdate`, [
    [memberUpdate.id, { id }],
    [memberUpdate.peerUrl, correctedUrl],
  ]);
  await tryToPromote();
  const ofUpdate = await checkList("update", learnerAt(correctedUrl));

  await channel.call(`${service}/MemberRemove`, [[memberList.id, { id }]]);
  await tryToPromote();
  return ofUpdate ?? (await checkList("removal", noMember)) ?? { learner: id };
}

const noMember = "no such member";
const learnerAt = (url: string): string => `a learner at ${url}`;

function describeMember(member: Message | undefined): string {
  if (member === undefined) return noMember;

  const url = member.text(memberList.peerUrl);
  return member.integer(memberList.isLearner) === 1 ? learnerAt(url) : `a voting member at ${url}`;
}

export const abandonLearner: AdminAction = {
  on: "any",
  perform: ({ admin, signal }) => ask(admin, (channel) => addAndRemoveLearner(channel, signal), signal),
};
