// Keeps ZooKeeper's elections behind the proxies.
//
// A server hangs up on a peer with a lower number, and calls back at the address in that peer's
// greeting. That is where the peer listens, so the votes would pass every cut. This relay takes the
// address out of each greeting. The server then calls the address in its own configuration.
import { scriptText } from "../../common/index.js";
import { type Address, type Launch } from "../../cluster/index.js";

/** A companion that accepts peers at `outer`, and passes them to the server at `inner`. */
export const electionRelay = (outer: Address, inner: Address): Pick<Launch, "program" | "args"> => ({
  program: { kind: "executable", path: process.execPath },
  args: ["--eval", scriptText("system/zookeeper/scripts/election-relay.cjs"), JSON.stringify([outer, inner])],
});
