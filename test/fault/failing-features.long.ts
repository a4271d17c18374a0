import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { nodeFeatures } from '../../agent/node/features.ts'
import { buildRelease } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

/** The start of each feature obeys the file $FAULT, which has lines such as `helm hangs`. */
const start = 'await entry.start(cancel.signal)'
const change = {
  file: 'agent/framework/lifecycle/optional-features.ts',
  texts: {
    'turnMs: 10_000': 'turnMs: 2000',
    'maxMs: 60_000': 'maxMs: 1000',
    [start]: `const has = async (fault) => (await Bun.file(process.env.FAULT).text()).split('\\n').includes(entry.name + ' ' + fault)
      while (await has('hangs')) await Bun.sleep(100)
      if (await has('throws')) throw new Error('injected')
      if (await has('crashes')) void Promise.reject(new Error('uncaught'))
      ${start}`,
  },
}

/** Unused features start too. */
const allInUse = {
  file: 'agent/framework/lifecycle/feature-list.ts',
  texts: { "role === 'peer' || edge === 'same' ? use : edge.use": 'undefined' },
}

let cluster: SiteCluster
let scene: UpgradeScene
let faulty: string
let node: Server
const faultFile = () => join(node.directory, 'fault')

async function inject(faults: string) {
  await Bun.write(`${faultFile()}.new`, faults)
  await rename(`${faultFile()}.new`, faultFile())
}

async function restart(server: Server, faults = faultFile()) {
  await server.end('SIGTERM')
  await rm(server.executable)
  await copyFile(faulty, server.executable)
  server.env.FAULT = faults
  await server.start()
}

const untilWarning = (code: string, subject: string) =>
  until(`${code} ${subject}`, async () => {
    const status = await node.status().catch(() => undefined)
    return status?.warnings?.some((one) => one.code === code && one.subject === subject) === true
  })

let writes = 0
const untilWritten = () =>
  until('a write is acknowledged', () =>
    node.kubectl(['create', 'configmap', `write-${writes++}`]).then(Boolean, () => false),
  )

beforeAll(async () => {
  cluster = await SiteCluster.open('features', { nodes: 3, publicMembers: 3, perSite: 1 })
  await cluster.start()
  scene = new UpgradeScene(cluster)
  await scene.trust()
  node = cluster.servers[1]!
  await node.writeKubeconfig()
  faulty = await buildRelease(join(node.directory, 'build'), { change: [change, allInUse] })
  await until('three nodes vote', async () => (await node.status())?.quorum?.voters.length === 3)
})
afterAll(() => cluster?.close())

test('an upgrade that breaks a feature is rolled back', async () => {
  await inject('helm throws')
  const before = await scene.checksums()
  const release = await scene.release('broken', { script: `FAULT=${faultFile()} exec ${faulty} "$@"` })
  await scene.start(release, '--health-timeout', '45s')
  expect((await scene.until('Failed')).message).toContain('the feature helm is not running: injected')
  expect(await scene.checksums()).toEqual(before)
})

test('a leader with a failed feature hands over to a healthy voter', async () => {
  await inject('ingress throws')
  for (const server of cluster.servers) await restart(server)
  await untilWritten()
  const leader = async () => (await node.status().catch(() => undefined))?.quorum?.leader
  const before = await leader()
  const healthy = cluster.servers.find(({ name }) => name !== before)!
  await restart(healthy, '/dev/null')
  await until('the healthy voter leads', async () => (await leader()) === healthy.name)
  await inject('')
})

test('a feature that keeps crashing the agent is held back', async () => {
  await inject('helm crashes')
  await restart(node)
  for (let crash = 0; crash < 3; crash++) {
    expect(await node.ended()).toBe(1)
    await node.start()
  }
  expect((await node.ready()).inactiveFeatures).toContainEqual({
    name: 'helm',
    state: 'failed',
    message: expect.stringContaining('uncaught'),
  })
})

const optional = nodeFeatures.entries.filter(({ isOptional }) => isOptional).map(({ feature }) => feature.name)

test('while each feature hangs or throws, the node responds, votes and names it', async () => {
  const hanging = (names: string[]) => names.map((name) => `${name} hangs`).join('\n')
  // Without the third voter, each write needs this node's vote.
  await cluster.servers[2]!.end('SIGTERM')
  await inject(hanging(optional))
  await restart(node)
  // A feature needs only those before it, so they are released in their order.
  for (const [index, name] of optional.entries()) {
    await untilWarning('component-starting', name)
    await untilWritten()
    const later = hanging(optional.slice(index + 1))
    await inject(`${name} throws\n${later}`)
    await untilWarning('feature-failed', name)
    await untilWritten()
    expect(await node.kubectl(['get', '--raw', '/metrics'])).toContain(`code="feature-failed",subject="${name}"`)
    await inject(later)
    await until(
      `${name} runs`,
      async () => (await node.status())?.inactiveFeatures?.every((one) => one.name !== name) === true,
    )
  }
})

// This is last, because afterwards a node would install the release again whenever a test replaces its executable.
test('an upgrade reaches a cluster that has neither a pod network nor backups', async () => {
  await inject('network throws\nbackup throws')
  for (const server of cluster.servers) await restart(server)
  await untilWarning('node-without-runtime', scene.first.name)
  const release = await scene.release('still-broken', { executable: faulty })
  await scene.start(release)
  const { snapshot } = await scene.until('Upgraded')
  expect(await scene.checksums()).toEqual([await checksumOf(release)])
  await inject('')
  for (const server of cluster.servers) await server.ready()
  expect(await node.ask('backup', 'list', '--output', 'json')).toContain(snapshot!.split(' ')[0]!)
})
