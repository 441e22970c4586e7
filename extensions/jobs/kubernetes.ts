// Writes a job (see `job.ts`) as an Indexed Job of Kubernetes, in which each index is the worker of one shard.
// The merge is one more index of the same Job, because it needs the job's id, which only the pods of that Job share.
import { stringify } from "yaml";
import { exitCodes } from "../../run/index.js";
import { imageUser, mergeMs, mergeArgs, mounted, retries, titleOf, workerArgs, type Job } from "./job.js";

/** The name of the PersistentVolumeClaim for the results folder, unless the user names another with `--volume`. */
const defaultClaim = "minos-results";
/** The id of the job and its results folder, as the shell in a pod sees them. */
const location = { id: "$JOB_ID", resultsFolder: "/results" };
/**
 * The exit code with which a pod asks to be started again (EX_TEMPFAIL). Workers and the merge share one failure
 * policy, under which the exit codes of Minos, such as that for a crash, end a pod for good. That is right for the
 * merge, but a worker that has failed should resume. So the pod's script exits with this code in that case.
 */
const tryAgain = 75;

export function kubernetesManifest(job: Job): string {
  const text = job.file?.text ?? null;
  const objects = [
    ...(job.volume === null ? [claim] : []),
    ...(text === null ? [] : [configMap(job.name, text)]),
    indexedJob(job, text !== null),
  ];
  return `# ${titleOf(job)}
# It needs Kubernetes 1.29 or later. The Job completes only if the verdict is "valid".
#   start:    kubectl delete job ${job.name} --ignore-not-found && kubectl apply -f THIS-FILE
#   verdict:  kubectl logs --tail 50 -l job-name=${job.name},batch.kubernetes.io/job-completion-index=${job.shards}
${objects.join("---\n")}`;
}

const claim = `apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: ${defaultClaim}
spec:
  # All workers write here. Add a storageClassName if the default class cannot do that.
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 50Gi }
`;

const configMap = (name: string, text: string): string =>
  stringify(
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { [mounted.name]: text } },
    { lineWidth: 0, blockQuote: "literal", version: "1.1" },
  );

/** Whether an image's name begins with a registry, whose host has a dot or a port. Podman's `localhost/` is none. */
const namesRegistry = (image: string): boolean => /^[^/]*[.:][^/]*\//.test(image);

/** The manifest of the Job itself. `hasText` says that a ConfigMap holds the campaign's file. */
function indexedJob(job: Job, hasText: boolean): string {
  const { violation, unknown, usage, crash } = exitCodes;
  const resources = `{ cpu: "${job.cpus}", memory: ${job.memoryGb}Gi }`;
  // An image without a registry was probably loaded straight into the nodes. If its tag is missing or `latest`,
  // Kubernetes would try to pull it anyway, and fail. So tell it to use the image that is there.
  const pull = namesRegistry(job.image) ? "" : "\n          imagePullPolicy: IfNotPresent";
  const mount = hasText ? `\n            - { name: campaign, mountPath: ${mounted.folder}, readOnly: true }` : "";
  const volume = hasText ? `\n        - { name: campaign, configMap: { name: ${job.name} } }` : "";
  return `apiVersion: batch/v1
kind: Job
metadata:
  name: ${job.name}
spec:
  completionMode: Indexed
  completions: ${job.shards + 1} # one for each shard; the last one merges
  parallelism: ${Math.max(2, job.workers)} # at least 2, because the merge waits in one of these places
  backoffLimitPerIndex: ${retries}
  activeDeadlineSeconds: ${Math.ceil((job.endMs + mergeMs) / 1000)}
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction uses up no retry
        onPodConditions: [{ type: DisruptionTarget, status: "True" }]
      - action: FailIndex # the verdict of the merge: violation, unknown or crash
        onExitCodes: { operator: In, values: [${violation}, ${unknown}, ${crash}] }
      - action: FailJob # wrong usage
        onExitCodes: { operator: In, values: [${usage}] }
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: ${imageUser}
        runAsGroup: ${imageUser}
        fsGroup: ${imageUser}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: minos
          image: ${JSON.stringify(job.image)}${pull}
          command: [tini, -g, --, sh, -c]
          args:
            - |
              if [ "$JOB_COMPLETION_INDEX" = ${job.shards} ]; then
                exec minos ${mergeArgs(job, location, true)}
              fi
              trap : TERM # Minos gets the signal too; wait for it
              shard=$((JOB_COMPLETION_INDEX + 1))
              minos ${workerArgs(job, location, "$shard")}
              case $? in 0) exit 0 ;; ${usage}) exit ${usage} ;; *) exit ${tryAgain} ;; esac # ${tryAgain}: start it again
          env:
            - name: JOB_ID # new for each submission
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['batch.kubernetes.io/controller-uid']" } }
            - name: MINOS_MACHINE
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
          resources:
            requests: ${resources}
            limits: ${resources}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: store, mountPath: ${location.resultsFolder} }${mount}
      volumes:
        - { name: store, persistentVolumeClaim: { claimName: ${JSON.stringify(job.volume ?? defaultClaim)} } }${volume}
`;
}
