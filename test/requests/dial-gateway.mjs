// Dials the mock of a test at the first address of the container's own network, which is that of the machine.
import { connect } from "node:net";
import { networkInterfaces } from "node:os";

const { address, netmask } = networkInterfaces().eth0.find(({ family }) => family === "IPv4");
const mask = netmask.split(".");
const gateway = address
  .split(".")
  .map((part, index) => (part & mask[index]) + Number(index === 3))
  .join(".");

setInterval(() => {
  connect(Number(process.env.MOCK_PORT), gateway)
    .on("error", () => undefined)
    .end();
}, 200);
