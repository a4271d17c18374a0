import { afterAll, expect, test } from 'bun:test'
import { nodeDetailsCall } from '../../agent/cluster/rpc.ts'
import { healthCall } from '../../agent/feature/operations/cluster-health/rpc.ts'
import { nodeStatusCall } from '../../agent/feature/operations/node-control/rpc.ts'
import { AdminRegistry, handle } from '../../agent/framework/admin-rpc.ts'
import {
  configmaps,
  events,
  namespaces,
  nodes,
  persistentvolumeclaims,
  pods,
  statefulsets,
} from '../../api/schema/generated/resources.ts'
import type { PodSpec, PodStatus } from '../../api/schema/generated/types/core-v1.ts'
import { startHistoryCluster } from './history-cluster.ts'

const ownStatus = {
  pulls: [
    { image: 'big', sinceMs: Date.now(), progress: { receivedBytes: 56_700_000, totalBytes: 80_800_000 } },
    { image: 'of-another-tenant', sinceMs: Date.now() },
  ],
  fencing: { frozen: ['default/frozen'] },
}
const admin = new AdminRegistry([
  handle(nodeStatusCall, () => ownStatus as never),
  handle(nodeDetailsCall, () => [{ name: 'off', status: { state: 'dead', evidence: 'no ARP reply' } }] as never),
  handle(
    healthCall,
    () =>
      ({
        incidents: [{ kind: 'node-down', state: 'open', nodes: ['off'], details: [], remedy: 'switch it on' }],
      }) as never,
  ),
])
const t = await startHistoryCluster({ isStill: true, ownNode: { name: 'till', admin, branchView: () => undefined } })
const kubectl = (line: string): Promise<string> => t.must(...line.split(' '))
const conditions = [{ type: 'Ready', status: 'True' }]
await t.client.resource(nodes).create({ metadata: { name: 'till' }, status: { conditions } })

async function addPod(name: string, spec: Partial<PodSpec>, status: PodStatus = {}): Promise<void> {
  const resource = t.client.resource(pods, 'default')
  const containers = [{ name: 'main', image: 'big', ports: [{ containerPort: 8080 }] }]
  await resource.create({ metadata: { name, labels: { app: name } }, spec: { containers, ...spec } })
  await resource.patch(name, { status }, { type: 'merge' }, 'status')
}

afterAll(() => t.stop())

test("why finds a workload's causes in its pods and their ConfigMaps", async () => {
  const client = t.api.client('ann')
  await client.resource(namespaces).create({ metadata: { name: 'shop' } })
  await client.resource(configmaps, 'shop').create({ metadata: { name: 'site' } })
  await client.resource(configmaps, 'shop').delete('site')
  const envFrom = [{ configMapRef: { name: 'site' } }, { secretRef: { name: 'extras', optional: true } }]
  const spec = { nodeName: 'till', containers: [{ name: 'db', image: 'postgers', envFrom }] }
  const labels = { app: 'db' }
  const { metadata } = await client.resource(statefulsets, 'shop').create({
    metadata: { name: 'db' },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  })
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: metadata!.uid!, controller: true },
  ]
  const state = { waiting: { reason: 'ImagePullBackOff' } }
  const containerStatuses = [{ name: 'db', image: 'postgers', imageID: '', ready: false, restartCount: 0, state }]
  for (const name of ['db-0', 'db-1']) {
    await client.resource(pods, 'shop').create({ metadata: { name, ownerReferences }, spec })
    await client.resource(pods, 'shop').patch(name, { status: { containerStatuses } }, { type: 'merge' }, 'status')
  }

  const why = await t.told('why', 'statefulset', 'db', '-n', 'shop')
  expect(why).toStartWith(
    'StatefulSet db has 0 of 2 pods ready.\n  because Pod db-0 is not ready on server till (and 1 more',
  )
  expect(why).toMatch(
    /needs ConfigMap site, which does not exist.\n {6}because ConfigMap shop\/site was deleted .* by ann/,
  )
  expect(why).toContain('because Container db cannot pull its image: the image is postgers')
  expect(why).not.toMatch(/extras|db-1/)
  expect(await t.refusal('why', 'sts/db')).toContain('add -n shop')
})

test('why names failing probes, and a container that keeps exiting with status 0', async () => {
  const resource = t.api.client('ann').resource(pods, 'default')
  const probe = { tcpSocket: { port: 81 } }
  const containers = ['web', 'slow', 'once'].map((name) => ({
    name,
    image: 'app',
    readinessProbe: probe,
    startupProbe: probe,
  }))
  await resource.create({ metadata: { name: 'app' }, spec: { containers, nodeName: 'till' } })
  const containerStatuses = [
    { name: 'web', started: true, state: { running: {} } },
    { name: 'slow', started: false, state: { running: {} } },
    { name: 'once', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated: { exitCode: 0 } } },
  ].map((one) => ({ ...one, image: 'app', imageID: '', ready: false, restartCount: 3 }))
  await resource.patch('app', { status: { containerStatuses } }, { type: 'merge' }, 'status')
  const why = await t.told('why', 'pod/app', '-n', 'default')
  expect(why).toContain('Container web is running but not ready: the readiness probe is')
  expect(why).toContain('Container slow is running but not ready: the startup probe is')
  expect(why).toContain('Container once keeps exiting with status 0')
})

test('why shows the progress of a pull first, and the changes last', async () => {
  await addPod('pulling', { nodeName: 'till' })
  const why = await t.told('why', 'pod/pulling')
  expect(why).toMatch(/image big for .*: 56.7 MB of 80.8 MB.\nWhat to do: wait.*\n\nHistory:\nPod default\/pulling was/)
  expect(why).not.toContain('of-another-tenant')
})

test("a ready pod on a dead server is not running, and a namespace's user learns no more about the server", async () => {
  await addPod(
    'web',
    { nodeName: 'off', volumes: [{ name: 'key', secret: { secretName: 'key' } }] },
    { phase: 'Running', conditions },
  )
  await kubectl('create service clusterip web --tcp=80:8080')
  await kubectl('create ingress web --class=typo --rule=/=web:80 --rule=/old=web:81')
  const why = await t.told('why', 'ingress/web')
  expect(why).toMatch(
    /Service web has no pod.*\n.*Pod web is in an unknown state.*\n.*Server off is dead: no ARP reply/,
  )
  for (const text of ['What to do: for server off, switch it on', 'Secret key', 'has no port 81', 'IngressClass typo'])
    expect(why).toContain(text)
  expect((await t.linesOf('why', 'ingress/web'))[3]).toMatchObject({ part: 'state', depth: 1, level: 3 })

  const whyAs = async (user: string, resources: string): Promise<string> => {
    await kubectl(`create role ${user} --verb=get,list --resource=${resources}`)
    await kubectl(`create rolebinding ${user} --role=${user} --user=${user}`)
    const file = `${t.viewFile}.query`
    await Bun.write(
      file,
      JSON.stringify({ apiVersion: 'history.skein.local/v1', kind: 'Explanation', spec: { object: 'ingress/web' } }),
    )
    return kubectl(`create --raw /apis/history.skein.local/v1/explanations -f ${file} --as ${user}`)
  }
  const limited = await whyAs('ben', 'ingresses,services,pods')
  expect(limited).toContain('Server off does not respond')
  expect(limited).not.toMatch(/ARP|switch it on|Secret key|IngressClass/)
  expect(await whyAs('cat', 'ingresses,services')).not.toMatch(/Pod web|Server off/)
})

test('why explains a Service with a wrong selector, a wrong port or an exceeded quota', async () => {
  await kubectl('create service clusterip api --tcp=80:81')
  expect(await t.told('why', 'svc/api')).toContain('No pod matches its selector app=api')
  const uid = await kubectl('create deployment api --image=app -o jsonpath={.metadata.uid}')
  const event = { involvedObject: { uid, namespace: 'default' }, reason: 'FailedCreate', message: 'exceeded quota' }
  await t.client.resource(events, 'default').create({ metadata: { name: 'quota' }, ...event })
  expect(await t.told('why', 'svc/api')).toMatch(/Deployment api has 0 of 1 pods ready.\n.*exceeded quota/)
  await addPod('api', { nodeName: 'till' }, { phase: 'Running', conditions })
  expect(await t.told('why', 'svc/api')).toContain('targetPort 81, but its pods declare 8080')
})

test('why follows an unschedulable pod to its StorageClass, and sees that a ready pod is fenced', async () => {
  await t.client.resource(persistentvolumeclaims, 'default').create({
    metadata: { name: 'data' },
    spec: { storageClassName: 'fast', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  })
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
  await addPod('pending', { volumes }, { conditions: [{ type: 'PodScheduled', status: 'False' }] })
  expect(await t.told('why', 'pod/pending')).toMatch(
    /cannot be scheduled.\n.*PVC data is Pending.\n.*StorageClass fast, .*\nWhat to do: choose a class/,
  )
  await addPod('frozen', { volumes, nodeName: 'till' }, { phase: 'Running', conditions })
  expect(await t.told('why', 'pod/frozen')).toStartWith(
    'Pod frozen is paused on server till, so that it cannot run twice.',
  )
})
