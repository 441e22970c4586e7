import { expect, test } from "vitest";
import type { ServiceCall } from "../effects/events.js";
import { EarlierWork } from "./earlier-work.js";

const charge: ServiceCall = {
  caller: "shop",
  method: "POST",
  path: "/charges",
  route: "POST /charges",
  ids: [],
  places: [],
  result: "carried-out",
};

/** How long the load waits for an application that makes this call at these times after its boot. */
async function waitFor(call: ServiceCall, isDue: (timeMs: number) => boolean, signal = new AbortController().signal) {
  const work = new EarlierWork();
  let waitedMs = 0;
  const delay = async (ms: number): Promise<void> => {
    waitedMs += ms;
    if (isDue(waitedMs)) work.see(call);
  };

  await work.untilDone(delay, signal);
  return { waitedMs, routes: [...work.routes] };
}

test("the load waits until the calls for earlier work have stopped", async () => {
  const waited = await waitFor(charge, (timeMs) => [500, 2_500, 4_500].includes(timeMs));

  expect(waited).toEqual({ waitedMs: 7_500, routes: ["POST /charges"] });
});

test("a call that the mock rejects prolongs the wait, and is no work that was done", async () => {
  const waited = await waitFor({ ...charge, result: "rejected" }, (timeMs) => timeMs === 500);

  expect(waited).toEqual({ waitedMs: 3_500, routes: [] });
});

test.each<Partial<ServiceCall>>([{ result: "lookup" }, { is_login: true }, { due_ms: 1 }])(
  "calls with %j do not hold the load up",
  async (change) => {
    expect(await waitFor({ ...charge, ...change }, () => true)).toEqual({ waitedMs: 1_000, routes: [] });
  },
);

test("the wait for an application that never stops calling ends at its limit, or with the run", async () => {
  expect((await waitFor(charge, () => true)).waitedMs).toBe(30_000);
  expect((await waitFor(charge, () => true, AbortSignal.abort())).waitedMs).toBe(0);
});
