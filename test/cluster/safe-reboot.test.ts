/** A server with all roles reboots, without a drain or a setting. `scripts/bench year --real-hosts` does that under the real systemd. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import type { Pod } from '../../api/schema/generated/types/core-v1.ts'
import { Clients } from '../lab/connections/clients.ts'
import { webSocketDeployment, webSocketPort } from '../lab/connections/manifests.ts'
import { Lab } from '../lab/lab.ts'
import { Logind } from '../lab/logind.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { create, logged, sizedClaim, storageClass, volumesOf } from '../storage/copied-volumes.ts'
import { hasCopyOf } from '../storage/stored-snapshots.ts'

setDefaultTimeout(400_000)

const address = '192.168.1.240'
let lab: Lab
let clients: Clients
let hosts: [Logind, Logind]
let [s1, s2]: Server[] = []

/** Prints what earlier runs have written. Its hook and its handler of SIGTERM write the last words. */
function writer(name: string, volume: object): Pod {
  const script = `trap "echo term >>/data/words; exit" TERM; echo found $(cat /data/words) end; echo first >/data/words; sleep 3600 & wait`
  const pod = scriptPod(name, script, { mounts: [{ name: 'data', mountPath: '/data' }], volumes: [volume as never] })
  pod.spec!.containers[0]!.lifecycle = { preStop: { exec: { command: ['sh', '-c', 'echo hook >>/data/words'] } } }
  return { ...pod, spec: { ...pod.spec!, restartPolicy: 'Always', terminationGracePeriodSeconds: 30 } }
}

function statefulSet(name: string, volume: object): object {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: writer(name, volume).spec }
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  }
}

async function placesOn(server: Server): Promise<Record<string, string>> {
  const pods: Pod[] = JSON.parse(await server.kubectl(['get', 'pods', '-o', 'json'])).items
  return Object.fromEntries(pods.map(({ metadata, spec }) => [metadata!.labels?.app ?? metadata!.name, spec!.nodeName]))
}

beforeAll(async () => {
  lab = await Lab.forTest('safe')
  const { router } = await (await lab.segment()).network('lan', 1, 'plain')
  const equipment = { images: ['busybox', 'python'], flags: ['--dht', 'none', '--site', 'room'] }
  s1 = await lab.networkServer('s1', router, 1, 2, equipment)
  s2 = await lab.networkServer('s2', router, 1, 3, equipment)
  hosts = [new Logind(s1), new Logind(s2)]
  await hosts[0].boot()
  await s1.ready()
  await s1.writeKubeconfig()
  await s1.ask('pool', 'add', 'lan', `${address}/32`)
  const spec = { type: 'LoadBalancer', selector: { app: 'chat' }, ports: [{ port: webSocketPort }] }
  await create(
    s1,
    webSocketDeployment(1, { lifecycle: undefined }),
    { apiVersion: 'v1', kind: 'Service', metadata: { name: 'chat' }, spec },
    storageClass('rarely', { every: '1h' }),
    sizedClaim('data', '32Mi', 'rarely'),
    statefulSet('db', claimed('data')),
    statefulSet('cache', { name: 'data', emptyDir: {} }),
    writer('bare', { name: 'data', emptyDir: {} }),
  )
  await s1.kubectl(['rollout', 'status', 'deployment/chat', '--timeout=150s'])
  for (const name of ['db-0', 'cache-0', 'bare']) await logged(s1, name, /found/, 100_000)
  await hosts[1].boot(['--join', await s1.token()])
  await s2.ready()
  await s2.writeKubeconfig()
  await until('s2 has a copy', () => hasCopyOf(s2!, 'words'), 100_000)
  clients = new Clients(join(s1.directory, '../records'))
  const group = { id: 'new', count: 1, protocol: 'websocket', habit: 'connects', periodMs: 100 } as const
  clients.startOn(router, [{ ...group, host: address, port: webSocketPort }])
  await clients.untilServed(1)
})

afterAll(async () => {
  await clients?.[Symbol.asyncDispose]()
  await lab.close()
})

test('a reboot fails no new connection, and moves a volume of an ordinary namespace with its last write', async () => {
  await hosts[0].shutDown('Reboot')
  expect((await logged(s2!, 'db-0', /found (.*) end/, 100_000))[1]).toBe('first hook term')
  expect(await volumesOf(s2!)).toMatchObject([{ status: { primary: 's2' } }])
  expect(await placesOn(s2!)).toEqual({ chat: 's2', db: 's2', cache: 's1', bare: 's1' })
  expect(clients.histories()[0]!.outages.slice(1)).toEqual([])
})

test('the pods that stayed come back with their data', async () => {
  await hosts[0].boot()
  await s1!.ready()
  for (const name of ['cache-0', 'bare'])
    expect((await logged(s1!, name, /found (.+) end/, 100_000))[1]).toBe('first hook term')
})

test('servers that are switched off together move nothing', async () => {
  await s1!.kubectl(['wait', 'node/s1', '--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=KubeletReady'])
  const before = await placesOn(s2!)
  await Promise.all(hosts.map((host) => host.shutDown('PowerOff')))
  await Promise.all(hosts.map((host) => host.boot()))
  await Promise.all([s1!.ready(), s2!.ready()])
  expect(await placesOn(s2!)).toEqual(before)
})
