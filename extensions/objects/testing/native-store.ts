// Sets, counters, ids, leases and banks in memory, with one deliberate mistake or none.
import type { ClientRequest } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";

export type Mistake =
  | "drops a write"
  | "adds twice"
  | "ends leases early"
  | "forgets renewals"
  | "lets anybody release"
  | "forgets its tokens"
  | "ignores tokens"
  | "overdraws";

type Input = Readonly<Record<"token" | "ttl_ms" | "from" | "to" | "amount" | "accounts" | "opening", number>>;

const fresh = () => ({ elements: [] as JsonValue[], count: 0, heldUntilMs: -1, balances: [] as number[] });

/** Returns what performs a request. */
export function nativeStore(mistake?: Mistake): (request: ClientRequest, nowMs: number) => JsonValue {
  const objects = new Map<JsonValue, ReturnType<typeof fresh>>();
  let chances = 0;
  const sometimes = (one: Mistake): boolean => one === mistake && ++chances % 20 === 0;
  return ({ function: name, key, input }, nowMs) => {
    const own = objects.getOrInsertComputed(key, fresh);
    const { token, ttl_ms: ttlMs, from, to, amount, accounts, opening } = Object(input) as Input;
    const balanceOf = (account: number): number => own.balances[account] ?? opening;
    const functions: Record<string, () => JsonValue | undefined> = {
      "set-add": () => {
        if (!sometimes("drops a write")) own.elements.push(input);
      },
      "set-get": () => [...own.elements],
      "counter-add": () => {
        own.count += Number(input) * (sometimes("adds twice") ? 2 : 1);
        return undefined;
      },
      "counter-get": () => own.count,
      generate: () => (sometimes("drops a write") ? own.count + 1 : ++own.count),
      "lease-acquire"() {
        if (nowMs < own.heldUntilMs) return null;
        own.heldUntilMs = nowMs + (mistake === "ends leases early" ? ttlMs / 2 : ttlMs);
        own.count = sometimes("forgets its tokens") ? 1 : own.count + 1;
        return own.count;
      },
      "lease-renew"() {
        if (token !== own.count || nowMs >= own.heldUntilMs) return false;
        if (mistake !== "forgets renewals") own.heldUntilMs = nowMs + ttlMs;
        return true;
      },
      "lease-release"() {
        if (input === own.count || mistake === "lets anybody release") own.heldUntilMs = -1;
        return null;
      },
      "fenced-write": () => input === own.count || mistake === "ignores tokens",
      balances: () => Array.from({ length: accounts }, (_, account) => balanceOf(account)),
      transfer() {
        if (balanceOf(from) < amount && mistake !== "overdraws") return false;
        own.balances[from] = balanceOf(from) - amount;
        if (!sometimes("drops a write")) own.balances[to] = balanceOf(to) + amount;
        return true;
      },
    };
    return functions[name]?.() ?? null;
  };
}
