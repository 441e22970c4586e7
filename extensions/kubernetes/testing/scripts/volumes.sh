#!/bin/sh
# The provisioner of the default StorageClass. When the scheduler has chosen a machine for a claim, the claim gets a
# folder in memory that is bound to that machine. The folder is removed when its claim is gone.
set -u
provisioner=minos.local/folder

# Prints a line for each object of a kind, and for each change. The API server ends every watch after a while.
follow() {
  while :; do
    kubectl get "$1" --all-namespaces --watch --output "jsonpath=$2{'\n'}"
    sleep 1
  done
}

provide() {
  while read -r uid namespace name size modes wanted machine; do
    volume=pvc-$uid
    if [ "$wanted" != "Pending:$provisioner" ] || [ -z "$machine" ] || [ -e "volumes/$volume" ]; then continue; fi

    mkdir -m 777 "volumes/$volume"
    kubectl create --validate=false --filename - <<END
apiVersion: v1
kind: PersistentVolume
metadata: { name: $volume, annotations: { pv.kubernetes.io/provisioned-by: $provisioner } }
spec:
  storageClassName: standard
  capacity: { storage: "$size" }
  accessModes: $modes
  persistentVolumeReclaimPolicy: Delete
  claimRef: { namespace: "$namespace", name: "$name", uid: "$uid" }
  hostPath: { path: "$PWD/volumes/$volume" }
  nodeAffinity:
    required:
      nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [$machine] }] }]
END
  done
}

reclaim() {
  while read -r volume state; do
    if [ "$state" != Released:Delete ] || [ ! -e "volumes/$volume" ]; then continue; fi

    rm -rf "volumes/$volume"
    kubectl delete persistentvolume "$volume" --wait=false
  done
}

claim='{.metadata.uid} {.metadata.namespace} {.metadata.name} {.spec.resources.requests.storage} {.spec.accessModes}'
annotation='.metadata.annotations.volume\.kubernetes\.io'
follow persistentvolumeclaims "$claim {.status.phase}:{$annotation/storage-provisioner} {$annotation/selected-node}" | provide &
follow persistentvolumes '{.metadata.name} {.status.phase}:{.spec.persistentVolumeReclaimPolicy}' | reclaim
