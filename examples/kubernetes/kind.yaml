# The cluster of docs/kubernetes.md#test-a-system-on-kubernetes. Each worker is a machine that Minos can cut off.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
  - role: worker
  - role: worker
  - role: worker
