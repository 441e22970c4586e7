# The database is not among the manifests. A job changes its schema at each installation.
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: forum }
spec:
  replicas: 2
  selector: { matchLabels: { app: forum } }
  template:
    metadata: { labels: { app: forum } }
    spec:
      containers:
        - name: main
          image: registry.example/forum:1
          envFrom: [{ configMapRef: { name: forum } }]
---
apiVersion: v1
kind: Service
metadata: { name: forum }
spec: { selector: { app: forum }, ports: [{ name: main, port: 8080 }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: forum }
data: { DB_HOST: forum.eu-1.databases.example, DB_PORT: "5432", CACHE_URL: "redis://cache.platform:6379" }
---
apiVersion: batch/v1
kind: Job
metadata: { name: forum-migrate, annotations: { helm.sh/hook: pre-install } }
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        [
          {
            name: main,
            image: "registry.example/forum:1",
            args: [migrate],
            envFrom: [{ configMapRef: { name: forum } }],
          },
        ]
