# The application of shop.bench.ts, which fills in PRIMARY, IMAGE and CLASS. Ten pods with probes every 10 s: 14 by HTTP, 6 by exec.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  volumeClaimTemplates:
    - metadata: { name: CLASS }
      spec: { storageClassName: CLASS, accessModes: [ReadWriteOnce], resources: { requests: { storage: 256Mi } } }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      affinity:
        {
          nodeAffinity:
            {
              preferredDuringSchedulingIgnoredDuringExecution:
                [
                  {
                    weight: 100,
                    preference:
                      { matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [PRIMARY] }] },
                  },
                ],
            },
        }
      containers:
        - name: c
          image: IMAGE
          volumeMounts: [{ name: CLASS, mountPath: /d }]
          command:
            [sh, -c, "while sleep 1; do dd if=/dev/urandom bs=200 count=1 conv=fsync 2>/dev/null >>/d/orders; done"]
          readinessProbe: { exec: { command: ["true"] }, timeoutSeconds: 5 }
          livenessProbe: { exec: { command: ["true"] }, timeoutSeconds: 5 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 7
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: { kubernetes.io/hostname: PRIMARY }
      containers:
        - name: c
          image: IMAGE
          command: [sh, -c, "mkdir /w; echo ok >/w/index.html; exec httpd -f -h /w"]
          readinessProbe: { httpGet: { port: 80 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { port: 80 }, timeoutSeconds: 5 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: queue }
spec:
  replicas: 2
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec:
      terminationGracePeriodSeconds: 1
      nodeSelector: { kubernetes.io/hostname: PRIMARY }
      containers:
        - name: c
          image: IMAGE
          command: [sleep, "999999"]
          readinessProbe: { exec: { command: ["true"] }, timeoutSeconds: 5 }
          livenessProbe: { exec: { command: ["true"] }, timeoutSeconds: 5 }
---
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  {
    rules:
      [
        {
          host: till.test,
          http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] },
        },
      ],
  }
