// Finds out for `minos doctor` whether the engine's kernel can drop packets at random, as the fault `packet-loss`
// needs.
//
// An installed iptables does not prove that, because the kernel may lack the modules for the rule. So the probe adds a
// real rule in a temporary container with its own network namespace, sends datagrams through it, and counts them.
import type Docker from "dockerode";
import { scriptText } from "../common/index.js";
import { connectEngine, messageOf, readEngine, type EngineInfo } from "./engine.js";
import { startHelper } from "./helper-container.js";
import { Images, retryIfImageGone } from "./images.js";
import { newIdentity, type RunIdentity } from "./labels.js";
import { packetToolFiles, silentDropTarget } from "./packet-rules.js";
import type { Finding } from "./probe.js";
import { removeCluster } from "./remove.js";
import { runInside } from "./run-inside.js";

/** How many datagrams the probe sends. With so many, a rule that drops half practically never drops none or all. */
const datagrams = 200;
const imageTimeoutMs = 15_000;
const maxQuotedCharacters = 200;

/** The result that scripts/packet-probe.cjs prints. */
export interface PacketReading {
  /** The kernel's error message, or null if the kernel accepted the rule. */
  readonly ruleRefused: string | null;
  readonly sent: number;
  readonly received: number;
  /** The number of datagrams that the rule dropped, according to its own counter. */
  readonly dropped: number;
}

/** Tests packet loss in a labelled container, which it removes afterwards. */
export async function probePackets(): Promise<Finding> {
  const identity = newIdentity("doctor");
  try {
    const docker = connectEngine();
    const engineInfo = await readEngine(docker);
    try {
      return judgePackets(await measure(docker, engineInfo, identity));
    } finally {
      await removeCluster(docker, identity.cluster);
    }
  } catch (error) {
    return { works: false, reason: `not tried: ${messageOf(error)}` };
  }
}

/** Judges the rule. It works if some packets were dropped, some arrived, and together they are all that were sent. */
export function judgePackets({ ruleRefused, sent, received, dropped }: PacketReading): Finding {
  const counted = `of ${sent} packets ${dropped} were dropped by the rule's counter and ${received} arrived`;
  if (ruleRefused !== null)
    return { works: false, reason: `the kernel refuses a rule that drops at random: ${oneLine(ruleRefused)}` };

  return dropped > 0 && received > 0 && dropped + received === sent
    ? { works: true, detail: `tried in a container: ${counted}` }
    : { works: false, reason: `a test rule that should drop half of the packets did not do so: ${counted}` };
}

const oneLine = (text: string): string => text.replaceAll(/\s+/g, " ").slice(0, maxQuotedCharacters);

async function measure(docker: Docker, engine: EngineInfo, identity: RunIdentity): Promise<PacketReading> {
  const files = packetToolFiles();
  const images = await Images.of({ docker, engine, identity }, AbortSignal.timeout(imageTimeoutMs));
  const container = await retryIfImageGone(async () => {
    const image = await images.fromHost("packets", files);
    const options = { role: "packets", image, network: "none", memoryMb: 512, changesNetwork: true } as const;
    return startHelper({ docker, engine, identity }, options);
  });

  const settings = JSON.stringify({ datagrams, target: silentDropTarget });
  const script = [scriptText("docker/scripts/packet-probe.cjs"), settings] as const;
  return JSON.parse(await runInside(docker, container, script, "try a packet rule")) as PacketReading;
}
