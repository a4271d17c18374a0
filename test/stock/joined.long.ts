import { afterAll, beforeAll, expect, test } from 'bun:test'
import { join, resolve } from 'node:path'
import type { Subprocess } from 'bun'
import { unoptimisedProgram } from '../conformance/programs.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'

const workload = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 2
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeSelector: { kubernetes.io/hostname: stock }
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: skein.local/nginx:1
          readinessProbe: { httpGet: { path: /healthz, port: 80 }, periodSeconds: 1 }
`

const kubelet = await unoptimisedProgram('kubelet')
let lab: Lab
let server: Server
let stock: Subprocess | undefined

async function startStockNode(): Promise<void> {
  const kubeconfig = join(server.directory, 'node')
  await Bun.write(kubeconfig, await server.ask('kubeconfig', '--user', 'system:node:stock', '--group', 'system:nodes'))
  const authority = join(server.directory, 'authority.pem')
  const path = 'jsonpath={.clusters[0].cluster.certificate-authority-data}'
  await Bun.write(authority, Buffer.from(await server.kubectl(['config', 'view', '--raw', '-o', path]), 'base64'))
  await server.host.output(['ip', 'address', 'add', '10.144.0.1/24', 'dev', 'lo'])
  const program = [
    process.execPath,
    resolve(import.meta.dir, 'node-process.ts'),
    kubelet,
    'stock',
    kubeconfig,
    authority,
  ]
  const command = server.host.command(['unshare', '--mount', '--propagation', 'private', ...program])
  stock = Bun.spawn(command, { stdin: 'ignore', stdout: 'inherit', stderr: 'inherit' })
}

beforeAll(async () => {
  lab = await Lab.forTest('stock')
  server = await lab.server('own', { flags: ['--dht', 'none'] })
  await server.up()
  await startStockNode()
}, 600_000)
afterAll(async () => {
  stock?.kill()
  await stock?.exited
  await lab.close()
}, 300_000)

test("Kubernetes' own kubelet joins a node of Skein, which places pods there and removes them", async () => {
  await server.kubectl(['apply', '-f', '-'], { stdin: workload })
  await server.kubectl(['rollout', 'status', 'deployment/web', '--timeout=150s'])
  const nodes = () => server.kubectl(['get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}'])
  expect(await nodes()).toBe('stock stock')
  await server.kubectl(['delete', 'deployment/web'])
  await untilEqual('the pods', nodes, '')
}, 400_000)
