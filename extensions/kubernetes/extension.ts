// Tests a system that starts from the manifests of Kubernetes.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "kubernetes",
  needs: ["compose"],
} satisfies Extension;
