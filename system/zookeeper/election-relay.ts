// Keeps the votes of ZooKeeper's elections on Minos' proxies, on which the faults of links act.
//
// When a server is called by a peer with a lower id, it hangs up, and calls back at the address in that peer's first
// message. That is the address on which the peer really listens, so the votes would bypass the proxies, and no
// partition would affect them. This relay removes the address from each first message. The server then calls back at
// the address in its own configuration, which is a proxy.
import { scriptText } from "../../common/index.js";
import { type Address, type Launch } from "../../cluster/index.js";

/** A further program of the node, which accepts peers at `outer`, and passes them to the server at `inner`. */
export const electionRelay = (outer: Address, inner: Address): Pick<Launch, "program" | "args"> => ({
  program: { kind: "executable", path: process.execPath },
  args: ["--eval", scriptText("system/zookeeper/scripts/election-relay.cjs"), JSON.stringify([outer, inner])],
});
