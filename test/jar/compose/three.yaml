x-node: &node { image: minos.local/jar, restart: unless-stopped }
services:
  a: { <<: *node, command: ["/bin/${VARIANT:-plain}", /data, ":7001", "b:7001", "c:7001"], volumes: [da:/data] }
  b: { <<: *node, command: ["/bin/${VARIANT:-plain}", /data, ":7001", "a:7001", "c:7001"], volumes: [db:/data] }
  c: { <<: *node, command: ["/bin/${VARIANT:-plain}", /data, ":7001", "a:7001", "b:7001"], volumes: [dc:/data] }
volumes: { da, db, dc }
x-minos: { claims_durability: true, election_timeout: 300ms, recovery_bound: 5s, boot_timeout: 10s }
