// Wraps a driver so that its clients lie. The history records what they report.
import type { ClientReply, ClientRequest, Driver, Invocation, InvocationEvents } from "../cluster/index.js";
import { createRandom, type JsonValue, type TimeNs } from "../history/index.js";
import { createLie, type Lie, type LieEffect, type LieName, type LiedCall } from "./lies.js";

export type InjectedLie = {
  /** Operation.index in the run's history. */
  readonly operation: number;
  readonly time_ns: TimeNs;
  readonly thread: number;
  readonly node: string;
  readonly function: string;
  readonly key: JsonValue;
  /** What the system answered, or what became of the operation. */
  readonly truth: JsonValue;
  /** For stale reads: time from the reply that replaced the value to this call. */
  readonly stale_ms: number | null;
};

export interface LyingDriver extends Driver {
  readonly opportunities: number;
  readonly told: readonly InjectedLie[];
}

interface Open {
  readonly call: LiedCall;
  readonly invocation: Invocation;
  readonly events: InvocationEvents;
  /** The client stamped the return, and the answer has not been delivered yet. */
  returned: boolean;
}

const secretTimeoutMs = 1_000;

/** Wraps a driver. It lies until the final reads begin. `secretThread` is the first thread number that the load does not use. */
export function lyingDriver(driver: Driver, name: LieName, seed: number, secretThread: number): LyingDriver {
  const lie: Lie = createLie(name, createRandom(seed, `canary ${name}`));
  const open = new Map<number, Open>();
  /** The history index of each call. */
  const indexes = new Map<number, number>();
  const told: InjectedLie[] = [];
  let calls = 0;
  let honest = false;
  let secrets = secretThread;
  const nowMs = (): number => driver.now() / 1e6;

  function carryOut(effects: readonly LieEffect[]): void {
    for (const effect of effects) {
      if (effect.type === "answer") pass(openOf(effect.call), effect.reply);
      else if (honest) continue;
      else if (effect.type === "ask") ask(openOf(effect.call), effect.request);
      else if (effect.type === "told") recordLie(effect);
      else if (effect.type === "wake") {
        const { token } = effect;
        driver.at(Math.ceil(effect.atMs * 1e6), () => carryOut(lie.handle({ type: "wake", token }, nowMs())));
      } else askInSecret(effect);
    }
  }

  function openOf(call: LiedCall): Open {
    const found = open.get(call.id);
    if (found === undefined) throw new Error(`invariant: operation ${call.id} is not open`);
    return found;
  }

  function ask(one: Open, { function: asked, key, input }: ClientRequest): void {
    driver.invoke(
      { ...one.invocation, function: asked, key, input },
      {
        called: () => {
          indexes.set(one.call.id, indexes.size);
          one.events.called();
        },
        returned: () => {
          one.returned = true;
        },
        done: (reply) => {
          if (honest) pass(one, reply);
          else carryOut(lie.handle({ type: "reply", call: one.call, reply }, nowMs()));
        },
      },
    );
  }

  /** Delivers an answer and stamps its return only now, when the caller gets it. */
  function pass(one: Open, reply: ClientReply): void {
    open.delete(one.call.id);
    if (!indexes.has(one.call.id)) indexes.set(one.call.id, indexes.size);
    if (one.returned) one.events.returned();
    one.events.done(reply);
  }

  function recordLie({ call, truth, staleMs }: Extract<LieEffect, { type: "told" }>): void {
    const operation = indexes.get(call.id);
    if (operation === undefined) throw new Error("invariant: a lie about no operation");
    const { thread, node, function: asked, key } = call;
    const time_ns = driver.now();
    told.push({ operation, time_ns, thread, node, function: asked, key, truth, stale_ms: staleMs });
  }

  function askInSecret({ node, request }: Extract<LieEffect, { type: "ask-in-secret" }>): void {
    const thread = secrets;
    secrets += 1;
    const hooks = { called: () => undefined, returned: () => undefined, done: () => driver.retire(thread) };
    driver.invoke({ ...request, thread, node, timeoutMs: secretTimeoutMs }, hooks);
  }

  return {
    told,
    get opportunities() {
      return lie.opportunities;
    },
    now: () => driver.now(),
    at: (time, callback) => driver.at(time, callback),
    ...(driver.soon === undefined ? {} : { soon: (callback: () => void) => driver.soon?.(callback) }),
    retire: (thread) => driver.retire(thread),
    invoke(invocation, events) {
      const { thread, node, function: asked, key, input } = invocation;
      const call: LiedCall = { id: calls, thread, node, function: asked, key, input };
      calls += 1;
      const one: Open = { call, invocation, events, returned: false };
      open.set(call.id, one);
      honest ||= invocation.phase === "final-read";
      if (honest) ask(one, call);
      else carryOut(lie.handle({ type: "call", call }, nowMs()));
    },
  };
}
