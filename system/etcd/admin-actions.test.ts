// Performs the admin actions at a member whose answers are scripted, and shows when they report a missing effect.
import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import { addAndRemoveLearner } from "./abandoned-learner.js";
import { compact, moveLeader, takeSnapshot, type Caller } from "./admin-actions.js";
import { header, memberAddition, memberList } from "./grpc/fields.js";
import { encode, Message, type Fields } from "./grpc/protobuf.js";

/** Each method gives its answers in order. A method without a further answer succeeds with an empty one. */
function memberWith(answers: Readonly<Record<string, (Fields | Error)[]>>): Caller {
  return {
    async call(path) {
      const answer = answers[path.split("/").at(-1) ?? ""]?.shift() ?? [];
      if (answer instanceof Error) throw answer;
      return new Message(Buffer.from(encode(answer)));
    },
  };
}

const ownId = 1;
const leaderField = 4;
const status = (term: number, leader = ownId): Fields => [
  [
    header.field,
    [
      [header.memberId, ownId],
      [header.revision, 8],
      [header.term, term],
    ],
  ],
  [leaderField, leader],
];

test("a compaction has had no effect if the revision before it is readable", async () => {
  expect(await compact(memberWith({ Status: [status(2)] }))).toEqual({
    missing_effect: "revision 7 is still readable after a compaction to revision 8",
  });
});

test("only the error about a compacted revision confirms a compaction", async () => {
  const failingWith = (message: string) => compact(memberWith({ Status: [status(2)], Range: [new Error(message)] }));

  expect(await failingWith("mvcc: required revision has been compacted")).toEqual({ revision: 8 });
  await expect(failingWith("Connection dropped")).rejects.toThrow("Connection dropped");
});

test.each([
  ["that has left has moved", [status(2), status(3, 2)], null],
  ["that was elected again has moved", [status(2), status(2), status(4)], null],
  [
    "that leads in the same term has not",
    [status(2), status(2), status(2)],
    { missing_effect: "it still leads in term 2, and not n2" },
  ],
])("a leader %s", async (_, statuses, expected) => {
  expect(await moveLeader(memberWith({ Status: statuses }), nodeName("n2"), "02")).toEqual(expected);
});

test("a snapshot that does not end with its checksum is none", async () => {
  const member: Caller = {
    async call(_path, _request, onStream) {
      for (const blob of ["data", "no checksum"]) {
        const bytes = encode([[3, blob]]);
        onStream?.(Buffer.from([0, 0, 0, 0, bytes.length, ...bytes]));
      }
      return new Message(Buffer.alloc(0));
    },
  };

  expect(await takeSnapshot(member)).toEqual({
    missing_effect: "the 4 bytes of the snapshot are not followed by their checksum",
  });
});

const listed = (port: number, isLearner = 1): Fields => [
  [
    memberList.members,
    [
      [memberList.id, 9],
      [memberList.peerUrl, `http://127.0.0.1:${port}`],
      [memberList.isLearner, isLearner],
    ],
  ],
];

test.each([
  ["is not added", [[]], "after the addition of the learner, it lists no such member"],
  [
    "keeps its address",
    [listed(1), listed(1)],
    "after the update of the learner, it lists a learner at http://127.0.0.1:1",
  ],
  ["is promoted", [listed(1), listed(2, 0)], "after the update of the learner, it lists a voting member"],
  ["stays", [listed(1), listed(2), listed(2)], "after the removal of the learner, it lists a learner"],
])("a learner that %s is reported", async (_, lists, expected) => {
  const member = memberWith({
    MemberAdd: [[[memberAddition.member, [[memberList.id, 9]]]]],
    MemberList: [[], ...lists],
  });

  expect(await addAndRemoveLearner(member, new AbortController().signal)).toEqual({
    missing_effect: expect.stringContaining(expected),
  });
});
