// Asks Patroni to hand the primary's role to a standby of its own choice.
import type { SystemOperation } from "../../cluster/index.js";
import type { Ask } from "../common/sql.js";

/**
 * In containers, only nodes reach Patroni's API, so the server calls it. The call stays in the
 * background, because the switchover ends the session. The password appears in no command line.
 */
const call = String.raw`echo "user = $API_LOGIN" | curl --config - --silent --noproxy '*' --max-time 2 --data "{\"leader\":\"$NODE\"}" "$API/switchover" >/dev/null &`;

export const switchover = (ask: Ask): SystemOperation => ({
  on: "leader",
  needsPeers: true,
  async perform({ node, admin, others, signal, untilLeads }) {
    await ask(admin, `COPY (SELECT WHERE false) TO PROGRAM $call$NODE=${node}; ${call}$call$`, signal);
    return untilLeads(others);
  },
});
