// Writes a job (see `job.ts`) as a shell script that runs it as a replicated job of Docker Swarm, and then merges.
//
// The script works around three surprises of Docker 20.10, which findings/swarm-jobs.sh demonstrates:
//
// - The tasks of a job are numbered from 0 in `{{.Task.Slot}}`, but the first one gets its node's id there instead.
// - The limit of restarts is ignored.
// - The tasks of a dead node are not replaced.
import { exitCodes } from "../../run/index.js";
import { refusalsName } from "../../campaign/index.js";
import { folderAt, imageUser, mergeArgs, mounted, shellArg, titleOf, workerArgs, type Job } from "./job.js";

/** The path of the shared results folder on each host, unless the user names another with `--volume`. */
const defaultVolume = "/mnt/minos";
/** The id of the job and its results folder, as the shell in a worker's container sees them. */
const location = { id: "$JOB_ID", resultsFolder: "/results" };

export function swarmScript(job: Job): string {
  const { usage, crash } = exitCodes;
  const resultsFolder = job.volume ?? defaultVolume;
  const mountType = resultsFolder.startsWith("/") ? "bind" : "volume";

  // A campaign in YAML or JSON reaches the workers as a `docker config`. A module is in the image, and needs none.
  const path = job.file?.text == null ? null : job.file.path;
  // The pieces of the script that create, mount and remove that config.
  const config =
    path === null
      ? { create: "", mount: "", remove: "" }
      : {
          create: `docker config create "$job" ${shellArg(path)} >/dev/null || exit ${crash}\n`,
          mount: ` \\\n  --config "source=$job,target=${mounted.folder}/${mounted.name}"`,
          remove: '; docker config rm "$job" >/dev/null',
        };
  return `#!/bin/sh
# ${titleOf(job)}
# Run it on a manager of the swarm. Its exit code is the verdict.
image=${shellArg(job.image)}
# Every node must see the same files here, as with NFS. User ${imageUser} writes them.
results=${shellArg(`type=${mountType},source=${resultsFolder},target=/results`)}
job=${job.name}-$(date -u +%Y%m%d-%H%M%S)-$$

worker() {
  cat <<'WORKER'
# A job counts its slots from 0, and Swarm puts the id of the node in place of the 0.
[ "$SLOT" != "$NODE_ID" ] || SLOT=0
shard=$((SLOT % ${job.shards} + 1))
trap : TERM # Minos gets the signal too; wait for it
minos ${workerArgs(job, location, "$shard")}
code=$?
# A note ends the merge. Minos leaves it, unless it could not even tell the job's folder.
notes="${folderAt(job, location)}/${refusalsName}"
if [ $code = ${usage} ] && [ ! -e "$notes/$shard" ]; then
  mkdir -p "$notes" && echo "minos in the image cannot read its campaign or its options" >"$notes/$shard"
fi
exit $code
WORKER
}

docker run --rm --mount "$results" --entrypoint sh "$image" -c 'test -w /results' ||
  { echo "a container of $image cannot write to $results" >&2; exit ${usage}; }
watch=
trap '[ -z "$watch" ] || kill "$watch"; docker service rm "$job" >/dev/null${config.remove}' EXIT
trap 'exit ${crash}' HUP INT TERM
${config.create}
# Restarts have no limit here, because Swarm ignores --restart-max-attempts once two tasks fail.
# So a worker gives up by itself, and tini turns wrong usage (${usage}) into 0. The merge names the error.
docker service create --detach --name "$job" --with-registry-auth \\
  --mode replicated-job --replicas ${job.shards} --max-concurrent ${job.workers} \\
  --restart-condition on-failure --restart-delay 5s --stop-grace-period 60s \\
  --reserve-cpu ${job.cpus} --limit-cpu ${job.cpus} --reserve-memory ${job.memoryGb}G --limit-memory ${job.memoryGb}G --cap-drop ALL \\
  --env "JOB_ID=$job" --env 'SLOT={{.Task.Slot}}' --env 'NODE_ID={{.Node.ID}}' \\
  --env 'MINOS_MACHINE={{.Node.Hostname}}' --mount "$results"${config.mount} \\
  --entrypoint tini "$image" -g -e ${usage} -- sh -c "$(worker)" >/dev/null || exit ${crash}
echo "started; to see the workers: docker service logs $job" >&2

# Swarm does not replace a job's tasks on a dead node. So start the whole job again: closed shards
# end at once, and the others resume.
while sleep 5 >/dev/null 2>&1 && kill -0 $$; do
  for node in $(docker node ls --format '{{.ID}} {{.Status}}' | sed -n 's/ Down$//p'); do
    docker service ps "$job" --filter "node=$node" --format '{{.DesiredState}} {{.CurrentState}}' |
      grep '^Complete' | grep -qv '^Complete Complete' || continue
    echo "node $node died with workers; the job starts again" >&2
    docker service update --detach --force "$job" >/dev/null
  done
done &
watch=$!

docker run --rm --cpus ${job.cpus} --memory ${job.memoryGb}G --cap-drop ALL --env "MINOS_MACHINE=$(uname -n)" --mount "$results" \\
  "$image" ${mergeArgs(job, { id: "$job", resultsFolder: "/results" }, true)}
`;
}
