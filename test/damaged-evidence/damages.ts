// The general ways in which the evidence of a run can be damaged.
import type { History } from "../../history/index.js";
import type { Damage } from "./damaged-run.js";

const losesAnswersOf = (lost: string): Damage => ({
  name: `all answers to ${lost} are lost`,
  server: (correct) => (call, nowMs) => {
    const answer = correct(call, nowMs);
    return call.function === lost ? { info: "timeout" } : answer;
  },
});

const garblesAnswersOf = (garbled: string): Damage => ({
  name: `all answers to ${garbled} are garbled`,
  server: (correct) => (call, nowMs) => {
    const answer = correct(call, nowMs);
    return call.function === garbled ? { ok: "\0\0\0" } : answer;
  },
});

const refuses = (refused: string): Damage => ({
  name: `each ${refused} is refused`,
  server: (correct) => (call, nowMs) => (call.function === refused ? { fail: "refused" } : correct(call, nowMs)),
});

const neverSends = (unsent: string): Damage => ({ name: `no ${unsent} is sent`, unsent });

const silences = (node: string): Damage => ({
  name: `${node} never answers`,
  server: (correct) => (call, nowMs) => (call.node === node ? { info: "timeout" } : correct(call, nowMs)),
});

const keepsApart = (node: string): Damage => ({
  name: `the replica of ${node} stays different`,
  server(correct, emptyServer) {
    const apart = emptyServer();
    return (call, nowMs) => (call.node === node ? apart : correct)(call, nowMs);
  },
});

/** Lists each damage that can be done to the correct run with this history. */
export function damagesOf(history: History): readonly Damage[] {
  const operations = [...history];
  const functions = new Set(operations.map((operation) => operation.function));
  const nodes = new Set(operations.flatMap(({ node }) => node ?? []));
  // An answer that is always null says nothing but "done", so nothing of it can be garbled.
  const telling = new Set(operations.filter(({ output }) => output !== null).map((operation) => operation.function));

  return [
    ...[...functions].flatMap((name) => [losesAnswersOf(name), refuses(name), neverSends(name)]),
    ...[...telling].map(garblesAnswersOf),
    ...[...nodes].flatMap((node) => [silences(node), keepsApart(node)]),
  ];
}
