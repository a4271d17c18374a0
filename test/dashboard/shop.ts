/** What a small shop runs, for the page to show. */
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'

const namespace = 'shop'
const requests = { cpu: '20m', memory: '16Mi' }
const script = (text: string) => ({ image: 'skein.local/busybox:1', command: ['sh', '-c', text] })

function workload(kind: string, name: string, replicas: number | undefined, container: object) {
  const labels = { app: name }
  const pod = { terminationGracePeriodSeconds: 1, containers: [{ name, resources: { requests }, ...container }] }
  const spec = { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } }
  return { apiVersion: 'apps/v1', kind, metadata: { name, namespace, labels }, spec }
}

export const apply = (server: Server, ...objects: object[]) =>
  server.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })

/** All of it runs but `receipts`, which fails at each start. */
export async function openShop(server: Server): Promise<void> {
  const till = 'i=100; while sleep 1; do i=$((i+1)); echo "order $i paid by card, $((RANDOM % 9 + 2)) items"; done'
  await apply(
    server,
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    workload('Deployment', 'web', 3, { image: 'skein.local/nginx:1', ports: [{ containerPort: 80 }] }),
    workload('Deployment', 'till', 2, script(till)),
    workload('Deployment', 'receipts', 1, script('echo "no printer answers"; exit 1')),
    workload('StatefulSet', 'stock', 1, script('exec sleep 100000')),
    workload('DaemonSet', 'sensors', undefined, script('exec sleep 100000')),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace },
      spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'hours', namespace }, data: { opens: '8', closes: '18' } },
  )
  for (const name of ['deployment/web', 'deployment/till', 'statefulset/stock', 'daemonset/sensors']) {
    await server.kubectl(['-n', namespace, 'rollout', 'status', name])
  }
}
