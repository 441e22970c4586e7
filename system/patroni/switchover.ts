// Asks Patroni to hand the primary's role to a standby of its own choice.
import { setTimeout as elapse } from "node:timers/promises";
import type { AdminAction } from "../../cluster/index.js";
import type { Ask } from "../common/sql.js";

/**
 * In containers, only nodes reach Patroni's API, so the server calls it. The call stays in the
 * background, because the switchover ends the session. The password appears in no command line.
 */
const call = String.raw`echo "user = $API_LOGIN" | curl --config - --silent --noproxy '*' --max-time 2 --data "{\"leader\":\"$NODE\"}" "$API/switchover" >/dev/null &`;

/**
 * Patroni 3.0.2 refuses for two seconds after it has chosen a synchronous standby. Minos does not get
 * that answer, so it asks again. A request names the primary, so Patroni refuses one that comes too late.
 */
const askAgainMs = 3_000;

export const switchover = (ask: Ask): AdminAction => ({
  on: "leader",
  needsPeers: true,
  async perform({ node, admin, others, signal, untilLeads }) {
    const request = () => ask(admin, `COPY (SELECT WHERE false) TO PROGRAM $call$NODE=${node}; ${call}$call$`, signal);
    await request();
    const replaced = untilLeads(others);
    for (;;) {
      const evidence = await Promise.race([replaced, elapse(askAgainMs, null, { signal, ref: false })]);
      if (evidence !== null) return evidence;
      // A primary that steps down takes no session.
      await Promise.race([replaced, request().catch(() => undefined)]);
    }
  },
});
