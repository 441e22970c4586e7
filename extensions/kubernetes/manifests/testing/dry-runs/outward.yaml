# Each of these objects acts outside its namespace: on a load balancer, on public DNS, or on other namespaces.
apiVersion: elbv2.k8s.aws/v1beta1
kind: TargetGroupBinding
metadata: { name: db }
spec:
  {
    serviceRef: { name: db, port: 5432 },
    targetType: ip,
    targetGroupARN: "arn:aws:elasticloadbalancing:eu-west-1:000000000000:targetgroup/made-up/0",
  }
---
apiVersion: externaldns.k8s.io/v1alpha1
kind: DNSEndpoint
metadata: { name: db }
spec: { endpoints: [{ dnsName: db.shop.example, recordType: CNAME, targets: [db.example] }] }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: shared, annotations: { kubed.appscode.com/sync: "" } }
data: { url: db.default.svc }
