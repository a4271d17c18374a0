import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { copyFile, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { generalFeatureLevel, knownFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { testIf } from '../lab/conditional.ts'
import { NumberedWriter } from '../lab/numbered-writer.ts'
import { buildRelease, releaseExecutable } from '../lab/other-release.ts'
import { runningSince } from '../lab/runtime-view.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { deployWebDaemon } from '../lab/web-daemon.ts'

const old = await releaseExecutable(process.env.SKEIN_FROM)
const today = resolve(import.meta.dir, '../../dist/skein')

/** Writes into its volume, whole and by subPath. */
const keeper = manifest(
  claim('data'),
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

/**
 * One server after the other gets a newer executable, while pods run and a client writes. SKEIN_FROM names the release to start
 * from, such as 0.2.0; by default the last one.
 */
describe('a rolling upgrade', () => {
  let folder: string
  let future: string
  let cluster: ClusterOfThree
  let writer: NumberedWriter
  let writable: Server[]

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'skein-releases-'))
    cluster = await ClusterOfThree.open('upgrade', { executable: old })
    await deployWebDaemon(cluster.servers[0]!)
    await cluster.servers[0]!.kubectl(['apply', '-f', '-'], { stdin: keeper })
    await cluster.servers[0]!.kubectl(['wait', '--for=condition=Ready', 'pod/keeper', '--timeout=60s'])
    writable = [...cluster.servers]
    writer = new NumberedWriter(() => writable, 'n')
  }, 1_200_000)

  afterAll(async () => {
    await writer?.end()
    await cluster?.close()
    await rm(folder, { recursive: true, force: true })
  }, 180_000)

  test('an upgraded voter that lost its log is readmitted by a leader of the earlier release', async () => {
    const leader = await cluster.leader()
    const server = cluster.servers.find((other) => other !== leader)!
    writable = cluster.servers.filter((other) => other !== server)
    await replaceExecutable(server, today)
    await server.end('SIGTERM')
    for (const name of ['operations', 'view']) await rm(join(server.dataDirectory, name), { recursive: true })
    await server.start()
    await server.ready()
    writable = [...cluster.servers]
    await caughtUp(server)
  }, 300_000)

  test('from an earlier commit to today, pods running', () => roll(today), 300_000)

  testIf(!process.env.SKEIN_FROM, 'a rollback goes only to the last release')(
    'back to the earlier commit, which opens what today has stored, and forward again',
    async () => {
      await roll(old)
      await roll(today)
    },
    600_000,
  )

  test('afterwards no node reports a failure, and a pod on each node reaches the pods on the others', async () => {
    const [first] = cluster.servers
    const each = 'jsonpath={range .items[*]}{.status.podIP} {end}'
    const addresses = (await first!.kubectl(['get', 'pods', '-l', 'app=web', '-o', each])).trim().split(' ')
    expect(addresses).toHaveLength(3)
    const fetches = addresses
      .map((address) => `until timeout 3 wget -qO /dev/null ${address}; do sleep 1; done`)
      .join('; ')
    for (const server of cluster.servers) {
      const pod = scriptPod(`from-${server.name}`, fetches, {
        restartPolicy: 'Never',
        nodeName: server.name,
        mounts: [],
      })
      await first!.kubectl(['create', '-f', '-'], { stdin: manifest(pod) })
      await first!.kubectl([
        'wait',
        '--for=jsonpath={.status.phase}=Succeeded',
        `pod/from-${server.name}`,
        '--timeout=90s',
      ])
      await server.ask('status', '--strict')
    }
  }, 300_000)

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

  test('to a release that means more by its entries: the level goes up when the last server has it', async () => {
    const texts = {
      [`knownFeatureLevel = ${knownFeatureLevel}`]: `knownFeatureLevel = ${knownFeatureLevel + 1}`,
      [`generalFeatureLevel = ${generalFeatureLevel}`]: `generalFeatureLevel = ${knownFeatureLevel + 1}`,
    }
    const change = { file: 'mesh/log/codec/feature-level.ts', texts }
    future = await buildRelease(join(folder, 'future'), { change })
    await roll(future)
    for (const server of cluster.servers) {
      await until(`${server.name} has the level`, async () => (await levelOf(server)) === knownFeatureLevel + 1)
    }
  }, 900_000)

  test('the release before is refused from then on, and changes nothing', async () => {
    const third = cluster.servers[2]!
    writable = cluster.servers.slice(0, 2)
    await third.end('SIGTERM')
    await replaceExecutable(third, today)
    await third.start()
    expect(await third.ended()).not.toBe(0)
    expect(await third.logTail()).toContain('upgrade this node')
    await replaceExecutable(third, future)
    await third.start()
    await third.ready()
    writable = [...cluster.servers]
    await caughtUp(third)
  }, 180_000)

  /** As docs/tasks/upgrade.md says it: followers first, the leader last. */
  async function roll(executable: string): Promise<void> {
    const leader = await cluster.leader()
    for (const server of [...cluster.servers.filter((other) => other !== leader), leader]) {
      const running = await runningSince(server)
      writable = cluster.servers.filter((other) => other !== server)
      await replaceExecutable(server, executable)
      await server.end('SIGTERM')
      await server.start()
      await server.ready()
      writable = [...cluster.servers]
      expect(await runningSince(server)).toEqual(running)
      await caughtUp(server)
      const acknowledged = writer.acknowledged.length
      await until('writes go on', async () => writer.acknowledged.length > acknowledged)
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

async function replaceExecutable(server: Server, executable: string): Promise<void> {
  await copyFile(executable, `${server.executable}.new`)
  await rename(`${server.executable}.new`, server.executable)
}

async function levelOf(server: Server): Promise<number> {
  const metrics = await server.kubectl(['get', '--raw', '/metrics'])
  return Number(/^skein_feature_level (\d+)/m.exec(metrics)?.[1])
}
