// Asks Patroni to hand the primary's role to a standby of its own choice.
import { setTimeout as elapse } from "node:timers/promises";
import type { AdminAction } from "../../cluster/index.js";
import type { Ask } from "../common/sql.js";

/**
 * The shell command that asks Patroni. In containers, only nodes can reach Patroni's API, so PostgreSQL runs this
 * command through `COPY … TO PROGRAM`. It runs in the background, because the switchover ends the SQL session. The
 * password goes through a pipe, so that it appears in no command line.
 */
const curlCommand = String.raw`echo "user = $API_LOGIN" | curl --config - --silent --noproxy '*' --max-time 2 --data "{\"leader\":\"$NODE\"}" "$API/switchover" >/dev/null &`;

/**
 * How long Minos waits for a switchover before it asks again. Patroni 3.0.2 refuses a switchover for two seconds after
 * it has chosen a synchronous standby, and Minos does not see that refusal. Asking again is safe, because each request
 * names the old primary, and Patroni refuses it once another node leads.
 */
const askAgainMs = 3_000;

export const switchover = (ask: Ask): AdminAction => ({
  on: "leader",
  needsPeers: true,
  async perform({ node, admin, others, signal, untilLeads }) {
    const request = () =>
      ask(admin, `COPY (SELECT WHERE false) TO PROGRAM $call$NODE=${node}; ${curlCommand}$call$`, signal);
    await request();
    const replaced = untilLeads(others);
    for (;;) {
      const evidence = await Promise.race([replaced, elapse(askAgainMs, null, { signal, ref: false })]);
      if (evidence !== null) return evidence;
      // The request may fail, because a primary that is stepping down accepts no session.
      await Promise.race([replaced, request().catch(() => undefined)]);
    }
  },
});
