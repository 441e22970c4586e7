// Describes a node with an embedded store to Minos: `--set variant=h2`, `zodb`, `doltlite`, `doltlite-no-gc` or `lmdb`.
// The variable STORES names the folder into which install.sh has put them.
import { fileURLToPath } from "node:url";
import smallStore from "../system.mjs";

export const settings = { variant: "lmdb" };

const stores = process.env.STORES;
const java = ["java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", `${stores}:${stores}/h2.jar`, "H2Node"];
const python = [process.env.PYTHON ?? "python3", "-B", fileURLToPath(new URL("node.py", import.meta.url))];

export default ({ variant }) => {
  const system = smallStore({ variant });
  const [path, ...args] = variant === "h2" ? java : python;

  return {
    ...system,
    name: variant,
    timing: { ...system.timing, bootTimeoutMs: 15_000 },
    defaults: { ...system.defaults, recovery_bound_ms: 8_000 },
    launch: ({ listen, dataDirectory }) => ({
      program: { kind: "executable", path },
      args: [
        ...args,
        dataDirectory,
        [listen.client, listen.admin].map(({ host, port }) => `${host}:${port}`).join(","),
      ],
      environment: { STORE: variant, PYTHONPATH: stores },
    }),
  };
};
