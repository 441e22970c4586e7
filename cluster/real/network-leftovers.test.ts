// Shows for how long network state that Minos could not reset excuses the end of a node.
import { expect, test } from "vitest";
import { NetworkLeftovers, parseLeftover } from "./network-leftovers.js";

/** The leftovers of a node that has listened on these ports, after a reset that has left these fields. */
function leftoversOf(ports: readonly number[], fields: readonly string[] | "any-socket"): NetworkLeftovers {
  const leftovers = new NetworkLeftovers(() => ({ from: 32_768, to: 60_999 }));
  leftovers.seeListening(ports);
  leftovers.afterReset(fields === "any-socket" ? fields : fields.map(parseLeftover));
  return leftovers;
}

test("a complete reset excuses nothing", () => {
  expect(leftoversOf([7001], []).excuse).toBeUndefined();
});

test("a socket is an excuse until the node listens on its port again", () => {
  const leftovers = leftoversOf([7001, 7002], ["7001:TIME_WAIT", "7002:FIN_WAIT2"]);

  leftovers.seeListening([7002]);
  expect(leftovers.excuse).toBe(
    "Minos could not reset network state that a real restart would have removed: a TCP socket in TIME_WAIT at port 7001",
  );

  leftovers.seeListening([7001, 7002]);
  expect(leftovers.excuse).toBeUndefined();
});

test("the socket of an outgoing connection is no excuse", () => {
  expect(leftoversOf([7001], ["50051:TIME_WAIT"]).excuse).toBeUndefined();
});

test("a socket at a server's port is an excuse, even if the kernel also draws from that range", () => {
  expect(leftoversOf([50_051], ["50051:TIME_WAIT"]).excuse).toContain("at port 50051");
});

test("if Minos cannot list the sockets, each port on which the node has listened may have one", () => {
  expect(leftoversOf([7001], "any-socket").excuse).toContain("its TCP sockets at port 7001");
});

test("a setting stays an excuse while the node serves, until a later reset has restored it", () => {
  const leftovers = leftoversOf([7001], ["packet-rule"]);

  leftovers.seeListening([7001]);
  expect(leftovers.excuse).toContain("a changed packet rule");

  leftovers.afterReset([]);
  expect(leftovers.excuse).toBeUndefined();
});
