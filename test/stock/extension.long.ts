import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { writeExtensionImage } from './extension-image.ts'

/** As its authors install it (artifacts/example of k8s.io/sample-apiserver), in one file. */
const manifest = `
apiVersion: v1
kind: Namespace
metadata: { name: wardle }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: apiserver, namespace: wardle }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: aggregated-apiserver-clusterrole }
rules:
  - { apiGroups: [''], resources: [namespaces], verbs: [get, watch, list] }
  - apiGroups: [admissionregistration.k8s.io]
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
      - validatingadmissionpolicies
      - validatingadmissionpolicybindings
      - mutatingadmissionpolicies
      - mutatingadmissionpolicybindings
    verbs: [get, watch, list]
  - apiGroups: [flowcontrol.apiserver.k8s.io]
    resources: [flowschemas, prioritylevelconfigurations]
    verbs: [get, watch, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: sample-apiserver-clusterrolebinding }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: aggregated-apiserver-clusterrole }
subjects: [{ kind: ServiceAccount, name: apiserver, namespace: wardle }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: 'wardle:system:auth-delegator' }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'system:auth-delegator' }
subjects: [{ kind: ServiceAccount, name: apiserver, namespace: wardle }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: wardle-auth-reader, namespace: kube-system }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader }
subjects: [{ kind: ServiceAccount, name: apiserver, namespace: wardle }]
---
apiVersion: v1
kind: Service
metadata: { name: api, namespace: wardle }
spec: { ports: [{ port: 443, targetPort: 8443 }], selector: { apiserver: 'true' } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: wardle-server, namespace: wardle }
spec:
  selector: { matchLabels: { apiserver: 'true' } }
  template:
    metadata: { labels: { apiserver: 'true' } }
    spec:
      serviceAccountName: apiserver
      terminationGracePeriodSeconds: 1
      containers:
        - name: wardle-server
          image: skein.local/extension:1
          args: ['--etcd-servers=http://localhost:2379', '--secure-port=8443', '--cert-dir=/tmp']
          readinessProbe: { httpGet: { path: /readyz, port: 8443, scheme: HTTPS } }
        - name: etcd
          image: skein.local/extension:1
          command: [/etcd, --data-dir=/tmp/etcd]
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1alpha1.wardle.example.com }
spec:
  insecureSkipTLSVerify: true
  group: wardle.example.com
  groupPriorityMinimum: 1000
  versionPriority: 15
  service: { name: api, namespace: wardle }
  version: v1alpha1
`
const flunder = `
apiVersion: wardle.example.com/v1alpha1
kind: Flunder
metadata: { name: my-flunder, namespace: default }
`

let lab: Lab
let server: Server
const kubectl = (...args: string[]) => server.kubectl(args)

beforeAll(async () => {
  lab = await Lab.forTest('ext')
  const prepare = async ({ dataDirectory }: Server) => {
    const images = join(dataDirectory, 'images')
    await mkdir(images, { recursive: true, mode: 0o700 })
    await writeExtensionImage(images)
  }
  server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'], prepare })
  await server.up()
}, 3600_000)
afterAll(async () => {
  await lab.close()
}, 300_000)

test("Kubernetes' own sample of an extension runs in a pod, and its kinds are the cluster's", async () => {
  await server.kubectl(['apply', '-f', '-'], { stdin: manifest })
  const api = 'apiservice/v1alpha1.wardle.example.com'
  await kubectl('wait', '--for=condition=Available', api, '--timeout=240s')
  expect(await kubectl('api-resources', '--api-group=wardle.example.com', '-o', 'name')).toContain('flunders')
  await server.kubectl(['apply', '-f', '-'], { stdin: flunder })
  expect(await kubectl('get', 'flunders', '-o', 'name')).toBe('flunder.wardle.example.com/my-flunder\n')
  const asNobody = ['get', 'flunders', '--as', 'nobody']
  await expect(server.kubectl(asNobody)).rejects.toThrow('cannot list resource "flunders"')
  await kubectl('delete', 'deployment/wardle-server', '--namespace', 'wardle')
  await kubectl('wait', '--for=condition=Available=false', api, '--timeout=60s')
  await kubectl('delete', api)
  expect(await kubectl('api-resources', '-o', 'name')).not.toContain('flunders')
}, 600_000)
