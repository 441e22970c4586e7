// Directed scenes in which a node crashes around a disk write. `scenes.ts` lists all scenes.
import { timing } from "../../testing/lone-core.js";
import type { Scene } from "./play.js";

/**
 * An acceptor crashes between its Promise and the AcceptSync that answers it, while the old leader
 * still reaches it.
 */
export const acceptorCrashesBetweenPromiseAndAcceptSync: Scene = (play) => {
  const { stage } = play;
  play.isolate(1);
  play.elect(3, [2]);
  stage.persist(3);
  stage.deliver(3, 2);
  stage.persist(2);
  stage.deliver(2, 3);
  play.crash(2);
  play.isolate(3);
  play.join(1, 2);
  play.restart(2);
  stage.settle();
  play.put(0, 1, 1);
  stage.deliver(1, 2);
  stage.persist(1);
  stage.persist(2);
  stage.deliver(2, 1);
  play.isolate(1);
  play.join(2, 3);
  stage.settle();
  play.put(1, 3, 2);
  stage.settle();
};

/**
 * n1 is cut off with a tail of its own; n3 and n2 decide under a greater ballot; n2 restarts, and
 * n1 takes over with its promise.
 */
export const acceptorRestartsAndPromisesTheOldLeader: Scene = (play) => {
  play.isolate(1);
  play.put(0, 1, 1);
  play.put(1, 1, 2);
  play.settle();
  play.elect(3, [2]);
  play.settle();
  play.put(2, 3, 3);
  play.settle();
  play.isolate(3);
  play.crash(2);
  play.join(1, 2);
  play.restart(2);
  play.settle();
  play.elect(1, [2]);
  play.settle();
};

/**
 * n1 decides with n2's Accepted; n2 loses power with its write still under way; n1 is cut off, and
 * n2 leads with n3.
 */
export const acceptorLosesPowerBeforeItsFsync: Scene = (play) => {
  const { stage } = play;
  play.cut(1, 3);
  play.put(0, 1, 1);
  stage.persist(1);
  stage.deliver(1, 2);
  stage.deliver(2, 1);
  play.crash(2);
  play.isolate(1);
  play.restart(2);
  play.settle();
  play.elect(2, [3]);
  play.settle();
  play.get(1, 2);
  play.settle();
};

/**
 * n1 comes back with a tail of its own, is synchronised, and crashes when the first write of it is
 * done; then n2 leads with its promise.
 */
export const acceptorCrashesAfterItsFirstWrite: Scene = (play) => {
  const { stage } = play;
  play.isolate(1);
  play.put(0, 1, 1);
  play.put(1, 1, 2);
  stage.settle();
  play.elect(3, [2]);
  stage.settle();
  play.put(2, 3, 3);
  stage.settle();
  stage.open(3, 1);
  stage.open(1, 3);
  stage.tick(3, timing.resend);
  stage.persist(3);
  stage.deliver(3, 1);
  stage.persist(1);
  stage.deliver(1, 3);
  stage.deliver(3, 1);
  stage.persist(1);
  play.crash(1);
  play.isolate(3);
  play.join(1, 2);
  play.restart(1);
  stage.settle();
  play.elect(2, [1]);
  stage.settle();
  play.get(3, 2);
  stage.settle();
};

/**
 * n2 and n3, which do not hear each other, take over; n1 promises to n3, restarts, and is asked by
 * n2, while n3 still hears it.
 */
export const twoCandidatesAndOneRestart: Scene = (play) => {
  const { stage } = play;
  play.crash(1);
  play.cut(2, 3);
  play.restart(1);
  play.elect(2, [1]);
  stage.hold(2, 1);
  stage.persist(2);
  play.elect(3, [1]);
  stage.settle();
  play.put(0, 3, 1);
  stage.settle();
  play.crash(1);
  stage.cut(3, 1);
  stage.open(2, 1);
  play.restart(1);
  stage.settle();
  stage.tick(2, timing.resend);
  stage.settle();
  play.put(1, 2, 2);
  stage.settle();
  play.put(2, 3, 3);
  stage.settle();
  play.isolate(3);
  play.crash(2);
  play.restart(2);
  stage.settle();
  play.elect(2, [1]);
  stage.settle();
};

/**
 * n1's Accept reaches n2, its own write is lost with its power; it comes back, reaches n3 and is
 * asked; then n2 leads with n3.
 */
export const leaderRestartsBeforeItsFsync: Scene = (play) => {
  const { stage } = play;
  play.crash(3);
  play.put(0, 1, 1);
  stage.deliver(1, 2);
  stage.persist(2);
  play.crash(1);
  play.cut(1, 2);
  play.cut(2, 3);
  play.restart(3);
  play.restart(1);
  stage.settle();
  stage.tick(3, timing.resend);
  stage.settle();
  play.put(1, 1, 2);
  stage.settle();
  play.isolate(1);
  play.crash(3);
  play.join(2, 3);
  play.restart(3);
  stage.settle();
  play.elect(2, [3]);
  stage.settle();
};
