import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { NumberedWriter } from '../lab/numbered-writer.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import { runningSince } from '../lab/runtime-view.ts'
import { claimed, folderClaim, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { deployWebDaemon } from '../lab/web-daemon.ts'

const old = await releaseExecutable()
const today = resolve(import.meta.dir, '../../dist/skein')

/** Writes into its volume, whole and by subPath. */
const keeper = manifest(
  folderClaim('data'),
  scriptPod('keeper', 'echo kept > /all/file && echo kept > /part/file && sleep 86400', {
    terminationGracePeriodSeconds: 0,
    volumes: [claimed('data')],
    mounts: [
      { name: 'data', mountPath: '/all' },
      { name: 'data', mountPath: '/part', subPath: 'some/part' },
    ],
    written: '/part/file',
  }),
)

/** Three voters and a learner go by hand from the last release to this build and back, while pods run and a client writes. */
describe('a rolling upgrade', () => {
  let learner: Server
  let steps = 0
  let cluster: ClusterOfThree
  let writer: NumberedWriter
  let writable: Server[]

  beforeAll(async () => {
    cluster = await ClusterOfThree.open('upgrade', { executable: old })
    learner = await cluster.addSite('s4', 4)
    await learner.up(['--join', await cluster.servers[0]!.token()])
    await deployWebDaemon(cluster.servers[0]!)
    await cluster.servers[0]!.kubectl(['apply', '-f', '-'], { stdin: keeper })
    await cluster.servers[0]!.kubectl(['wait', '--for=condition=Ready', 'pod/keeper', '--timeout=60s'])
    writable = [...cluster.servers]
    writer = new NumberedWriter(() => writable, 'n')
  }, 1_200_000)

  afterAll(async () => {
    await writer?.end()
    await cluster?.close()
  }, 180_000)

  test('an upgraded voter that lost its log is readmitted by a leader of the earlier release', async () => {
    const leader = await cluster.leader()
    const server = cluster.servers.find((other) => other !== leader && other !== learner)!
    writable = cluster.servers.filter((other) => other !== server)
    await server.install(today)
    await server.end('SIGTERM')
    for (const name of ['operations', 'view']) await rm(join(server.dataDirectory, name), { recursive: true })
    await server.start()
    await server.ready()
    writable = [...cluster.servers]
    await caughtUp(server)
  }, 300_000)

  test('from the last release to this build', () => roll(today), 600_000)
  test('back to the last release, which opens what this build has stored', () => roll(old), 600_000)

  test('forward again, and no node reports a failure', async () => {
    await roll(today)
    for (const server of cluster.servers) {
      const isHealthy = () => server.ask('status', '--strict').then(Boolean)
      await untilEqual<unknown>(`the health of ${server.name}`, () => isHealthy().catch(String), true)
    }
  }, 600_000)

  test('a pod from before ends and its volume has every file, until its claim is deleted', async () => {
    const [server] = cluster.servers
    const folders = () =>
      cluster.servers
        .map(({ dataDirectory }) => join(dataDirectory, 'worker/storage'))
        .flatMap((storage) => readdirSync(storage).map((name) => join(storage, name)))
    const [volume = '', ...others] = folders()
    expect(others).toEqual([])
    const uid = await server!.kubectl(['get', 'pod', 'keeper', '--output', 'jsonpath={.metadata.uid}'])
    await server!.kubectl(['delete', 'pod', 'keeper', '--wait'])
    await until('its folder is gone', () => !existsSync(join(volume, '../../pods', uid)))
    for (const file of ['file', 'some/part/file']) expect(readFileSync(join(volume, file), 'utf8')).toBe('kept\n')
    await server!.kubectl(['delete', 'pvc', 'data', '--wait'])
    await until('the data is in the trash', () => folders().join() === join(volume, '../.trash'))
    await until('the volume is gone', async () => (await server!.kubectl(['get', 'pv', '--output', 'name'])) === '')
  }, 120_000)

  /** In the order of docs/tasks/upgrade.md: the learner, the followers, and the leader last. */
  async function roll(executable: string): Promise<void> {
    const leader = await cluster.leader()
    for (const server of new Set([learner, ...cluster.servers.filter((other) => other !== leader), leader])) {
      const running = await runningSince(server)
      writable = cluster.servers.filter((other) => other !== server)
      await server.install(executable)
      await server.end('SIGTERM')
      await server.start()
      await server.ready()
      writable = [...cluster.servers]
      expect(await runningSince(server)).toEqual(running)
      await caughtUp(server)
      const acknowledged = writer.acknowledged.length
      await until('writes go on', async () => writer.acknowledged.length > acknowledged)
      await expectToReachAll(server)
      if (server === learner) await untilLeasesAreRenewed()
    }
  }

  /** A new pod on this server reaches the pods of all servers, and its API gets their logs. */
  async function expectToReachAll(server: Server): Promise<void> {
    const addresses = await list(server, '.status.podIP', 'pods', '-l', 'app=web')
    expect(addresses).toHaveLength(4)
    const script = addresses.map((address) => `until timeout 3 wget -qO /dev/null ${address}; do sleep 1; done`)
    const name = `client-${steps++}`
    const pod = scriptPod(name, script.join('; '), { restartPolicy: 'Never', nodeName: server.name, mounts: [] })
    await server.kubectl(['create', '-f', '-'], { stdin: manifest(pod) })
    await server.kubectl(['wait', '--for=jsonpath={.status.phase}=Succeeded', `pod/${name}`, '--timeout=90s'])
    await server.kubectl(['delete', 'pod', name])
    await server.kubectl(['logs', '-l', 'app=web'])
  }

  async function untilLeasesAreRenewed(): Promise<void> {
    const sinceMs = Date.now()
    for (const server of cluster.servers) {
      const times = () => list(server, '.spec.renewTime', 'leases', '-n', 'kube-node-lease')
      await until(`${server.name} sees renewed Leases`, async () =>
        (await times()).every((time) => Date.parse(time) > sinceMs),
      )
    }
  }

  /** Everything acknowledged so far is there. */
  async function caughtUp(server: Server): Promise<void> {
    await until(
      `${server.name} has it all`,
      async () => (await writer.missingAt(server).catch(() => ['?'])).length === 0,
    )
    expect(writer.acknowledged.length).toBeGreaterThan(0)
  }
})

const list = async (server: Server, field: string, ...what: string[]): Promise<string[]> =>
  (await server.kubectl(['get', ...what, '-o', `jsonpath={.items[*]${field}}`])).split(' ')
