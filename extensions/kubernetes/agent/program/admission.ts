// The admission webhook that gives each new pod of the run its gate (../../firewall/firewall.ts). Anybody in the cluster
// can call it, so it only turns a pod into a patch, and does nothing on the machine.
import { once } from "node:events";
import { createServer } from "node:https";
import { json } from "node:stream/consumers";
import { admissionPort, gateFile, gateName, type AdmissionSettings } from "./protocol.js";

interface Container {
  readonly name: string;
  readonly resources?: { readonly requests?: object; readonly limits?: object };
}

interface PodSpec {
  readonly containers: readonly Container[];
  readonly initContainers?: readonly Container[];
}

interface Review {
  readonly request: { readonly uid: string; readonly object: { readonly spec: PodSpec } };
}

const nobody = 65_534;
const maxRequestBytes = 8_000_000;

function gateOf({ containers: [first] }: PodSpec, image: string): object {
  return {
    name: gateName,
    image,
    imagePullPolicy: "IfNotPresent",
    command: ["sh", "-c", `trap 'exit 1' TERM; until [ -s ${gateFile} ]; do sleep 0.1; done`],
    terminationMessagePath: gateFile,
    // With the resources of another container, the gate changes neither the pod's class of service nor its place.
    resources: { requests: first?.resources?.requests, limits: first?.resources?.limits },
    securityContext: {
      runAsUser: nobody,
      runAsNonRoot: true,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ["ALL"] },
      seccompProfile: { type: "RuntimeDefault" },
    },
  };
}

/** The JSON patch that makes the gate the pod's first container. Another webhook may have put its own one before it. */
export function patchFor(spec: PodSpec, image: string): readonly object[] {
  const { initContainers = [] } = spec;
  const gate = initContainers.find(({ name }) => name === gateName) ?? gateOf(spec, image);
  const others = initContainers.filter(({ name }) => name !== gateName);
  return [{ op: "add", path: "/spec/initContainers", value: [gate, ...others] }];
}

function answerTo({ request }: Review, image: string): object {
  const patch = Buffer.from(JSON.stringify(patchFor(request.object.spec, image))).toString("base64");
  const response = { uid: request.uid, allowed: true, patchType: "JSONPatch", patch };
  return { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response };
}

/** Implements `Queries.serveAdmission`. */
export async function serveAdmission({ certificate, key, image }: AdmissionSettings): Promise<void> {
  const server = createServer({ cert: certificate, key }, (request, response) => {
    request.on("readable", () => request.socket.bytesRead > maxRequestBytes && request.destroy());

    // The API server must not keep a connection to a machine that may be cut off later.
    const headers = { "content-type": "application/json", connection: "close" };
    json(request)
      .then((review) => response.writeHead(200, headers).end(JSON.stringify(answerTo(review as Review, image))))
      .catch(() => response.destroy());
  });
  await once(server.listen(admissionPort), "listening");
}
