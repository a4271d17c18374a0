/** The switch to the compact format in clusters that the last commit of feature level 7 created. */
import { afterAll, afterEach, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFileSync, rmSync, watch } from 'node:fs'
import { dirname, join } from 'node:path'
import { output } from '../lab/command.ts'
import { messageOf } from '../lab/failure.ts'
import { checksumsBelow } from '../lab/file-checksums.ts'
import { builtExecutable } from '../lab/lab.ts'
import { leaderOf } from '../lab/leader.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import { commitExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { SiteCluster } from '../lab/sites/site-cluster.ts'
import { UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { until } from '../lab/until.ts'
import { WriteBursts } from '../lab/write-bursts.ts'

setDefaultTimeout(1_800_000)

const old = await commitExecutable('17578e94a3e0')
const stateFolders = ['operations', 'view']
let cluster: SiteCluster
afterEach(() => (cluster === waiting?.cluster ? undefined : cluster?.close()))

async function startOld(nodes: number, diskMb?: number, labName = 'format'): Promise<Server[]> {
  cluster = await SiteCluster.open(labName, { nodes, publicMembers: nodes, executable: old, images: [], diskMb })
  await cluster.start()
  for (const server of cluster.servers) await server.writeKubeconfig()
  return cluster.servers
}

async function replace(server: Server, executable: string): Promise<void> {
  await server.end('SIGTERM')
  rmSync(server.executable)
  copyFileSync(executable, server.executable)
}

async function install(server: Server, executable: string): Promise<void> {
  await replace(server, executable)
  await server.up()
}

const formatOf = async (server: Server) => (await server.status())?.storageFormat
const untilHint = (server: Server) =>
  until('the hint appears', async () => (await formatOf(server))?.canSwitch === true)
const untilCompact = (server: Server) =>
  until(`${server.name} has switched`, async () => (await formatOf(server))?.format === 'compact')
const switchAt = (server: Server, ...flags: string[]) => server.ask('storage-format', 'switch', ...flags)

/** Restarts leaders until one of these servers leads. */
async function elect(...wanted: Server[]): Promise<void> {
  await cluster.until('the wanted server leads', async () => {
    const leader = await leaderOf(cluster.servers)
    if (wanted.includes(leader)) return true
    await leader.end('SIGKILL')
    await cluster.until('another server leads', () => leaderOf(cluster.servers).then(Boolean))
    await leader.up()
  })
}

/** A cluster in which three nodes of the previous release are off. The other tests run while its leader waits for them. */
let waiting: { cluster: SiteCluster; writes: WriteBursts; servers: Server[] }
afterAll(() => waiting?.cluster.close())

test('nodes of the previous release that have just gone off prevent the switch', async () => {
  const servers = await startOld(5, undefined, 'formatwait')
  const writes = new WriteBursts()
  const voters = async () => (await servers[0]!.status())!.quorum!.voters
  await cluster.until('there are three voters', async () => (await voters()).length === 3)
  const names = await voters()
  const [a, b, voter] = servers.filter(({ name }) => names.includes(name)) as [Server, Server, Server]
  const learners = servers.filter(({ name }) => !names.includes(name))
  await a.kubectl(['create', 'namespace', 'from-the-old-release'])
  await writes.during(servers)
  for (const server of [a, b]) await install(server, builtExecutable)
  for (const server of [voter, ...learners]) await server.powerOff()
  expect(await messageOf(switchAt(a, '--ignore-unreachable'))).toContain(voter.name)
  waiting = { cluster, writes, servers: [a, b, voter, ...learners] }
})

test('an upgrade by hand can be undone until the switch', async () => {
  const servers = await startOld(3)
  const [a, b, c] = servers as [Server, Server, Server]
  const writes = new WriteBursts()
  await a.kubectl(['create', 'namespace', 'from-the-old-release'])
  for (const server of [b, c]) await install(server, builtExecutable)
  for (const leaders of [[a], [b, c]]) {
    await elect(...leaders)
    await writes.during(servers)
    await writes.expectOn(servers)
    expect(await messageOf(switchAt(b, '--ignore-unreachable'))).toContain(`upgrade ${a.name}`)
    expect(await formatOf(b)).toEqual({ format: 'classic', canSwitch: false })
  }
  console.log(await b.ask('storage-format', 'status'))

  await install(a, builtExecutable)
  await untilHint(a)
  await writes.during(servers)
  // All nodes go back at once and after a crash, so none can get its state from a newer peer.
  for (const server of servers) await server.end('SIGKILL')
  for (const server of servers) await replace(server, old)
  await Promise.all(servers.map((server) => server.up()))
  await writes.during(servers)
  await writes.expectOn(servers)
  for (const server of servers) await install(server, builtExecutable)
  await elect(a, b)
  await untilHint(a)

  // One node misses the switch, and another misses later writes.
  await c.powerOff()
  expect(await messageOf(switchAt(a))).toContain(`start or reconnect ${c.name}`)
  await writes.during([a, b], () => switchAt(a, '--ignore-unreachable'))
  await writes.during([a, b])
  await c.up()
  await untilCompact(c)
  await b.powerOff()
  await writes.during([a, c], () => Bun.sleep(5000))
  await b.up()
  await writes.expectOn(servers)
  for (const server of servers)
    expect(await server.ask('log', 'namespace/from-the-old-release')).toContain('from-the-old-release')
})

test('the previous release refuses a switched directory, and restores the snapshot from before the switch', async () => {
  const [server] = (await startOld(1)) as [Server]
  const writes = new WriteBursts()
  const recoveryKey = join(server.directory, 'recovery-key')
  await server.ask('keys', 'rotate', '--recovery-key-file', recoveryKey)
  await install(server, builtExecutable)
  await writes.during([server])
  const countBefore = writes.acknowledged.length
  const { snapshot } = JSON.parse(await switchAt(server, '--output', 'json'))
  for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
    await writes.during([server])
    await server.end(signal)
    await replace(server, old)
    const checksums = () => checksumsBelow(...stateFolders.map((name) => join(server.dataDirectory, name)))
    const before = checksums()
    await server.start()
    expect(await server.ended()).not.toBe(0)
    console.log((await server.logTail()).split('\n').slice(-3).join('\n'))
    expect(checksums()).toEqual(before)
    await install(server, builtExecutable)
    await writes.expectOn([server])
  }
  await replace(server, old)
  await server.uninstall('--state')
  const file = join(server.dataDirectory, 'snapshots', snapshot)
  await server.ask('snapshot', 'restore', file, '--recovery-key-file', recoveryKey, '--name', server.name)
  await server.up()
  writes.acknowledged.length = countBefore
  await writes.expectOn([server])
})

test('a managed upgrade switches when it is confirmed', async () => {
  const servers = await startOld(2)
  const [scene, writes] = [new UpgradeScene(cluster), new WriteBursts()]
  await writes.during(servers)
  await scene.trust()
  // Only a direct upgrade holds the level at 7, so this build is signed as the release that may follow.
  await scene.start(dirname(await scene.release('next', { version: '0.4.0' })))
  await scene.until('Upgraded')
  await cluster.untilReady()
  expect(await messageOf(switchAt(scene.first))).toContain('skein upgrade confirm')
  expect(await formatOf(scene.first)).toEqual({ format: 'classic', canSwitch: false })
  await scene.first.ask('upgrade', 'confirm')
  for (const server of servers) await untilCompact(server)
  await writes.expectOn(servers)
})

test('a switched cluster erases unencrypted Secrets, replaces lost files, and is recovered', async () => {
  cluster = await SiteCluster.open('format', { nodes: 3, publicMembers: 3, images: [], acceptsOldNodes: true })
  await cluster.start()
  const { servers } = cluster
  const [a, b, c] = servers as [Server, Server, Server]
  const [writes, marker] = [new WriteBursts(), 'marker-of-a-secret-value']
  for (const server of servers) await server.writeKubeconfig()
  await writes.during(servers, () => switchAt(a))
  // These Secrets may share their blocks with the current values of other objects.
  await writes.during(servers, async () => {
    for (let index = 0; index < 10; index++)
      await a.kubectl(['create', 'secret', 'generic', `pin-${index}`, `--from-literal=pin=${marker}`])
  })
  await a.ask('secrets', 'encrypt', '--forget-history')
  for (const { dataDirectory } of servers)
    expect(stateFolders.flatMap((name) => filesWithMarker(join(dataDirectory, name), marker))).toEqual([])
  for (const [server, lost] of [
    [a, []],
    [b, ['view']],
    [c, ['operations']],
  ] as const) {
    await server.end('SIGTERM')
    for (const name of lost) rmSync(join(server.dataDirectory, name), { recursive: true })
    await server.up()
    await writes.during([server])
    await writes.expectOn([server])
  }
  for (const server of [a, b]) await server.end('SIGKILL')
  await c.ask('recover', '--from-this-node', '--cluster-name', (await c.status())!.cluster)
  await c.end('SIGTERM')
  await c.up()
  await untilCompact(c)
  await writes.expectOn([c])
})

/** The snapshot is written before the level is raised. Each node replaces its manifest when it reaches the level. */
const steps = {
  snapshot: { folder: 'snapshots', file: /\.snapshot$/ },
  manifest: { folder: 'operations/db', file: /^MANIFEST/ },
}
const cuts = [['snapshot', 20], ...[0, 3, 10, 50, 2000].map((delayMs) => ['manifest', delayMs] as const)] as const

/** Cuts the power of all servers this long after the first of them begins the step. Returns whether the command succeeded. */
async function cutDuringSwitch(server: Server, step: keyof typeof steps, delayMs: number): Promise<boolean> {
  const { folder, file } = steps[step]
  const begun = Promise.withResolvers<void>()
  const watchers = cluster.servers.map(({ dataDirectory }) =>
    watch(join(dataDirectory, folder), (_event, name) => file.test(name ?? '') && begun.resolve()),
  )
  const switching = switchAt(server)
  await Promise.race([begun.promise, switching]).finally(() => {
    for (const watcher of watchers) watcher.close()
  })
  await Bun.sleep(delayMs)
  for (const { pid } of cluster.servers) process.kill(pid!, 'SIGKILL')
  for (const { disk } of cluster.servers) disk!.shutDown()
  await cluster.powerOffAll()
  return switching.then(
    () => true,
    () => false,
  )
}

test.each([1, 3])('power cuts during the switch of %i nodes lose no acknowledged write', async (count) => {
  const servers = await startOld(count, 1500)
  const [first, writes] = [servers[0]!, new WriteBursts()]
  const startAll = () => Promise.all(servers.map((server) => server.up()))
  await writes.during(servers)
  await first.ask('snapshot', 'take')
  const countBefore = writes.acknowledged.length
  for (const server of servers) await server.end('SIGKILL')
  for (const server of servers) {
    await replace(server, builtExecutable)
    await output(['tar', '-C', server.dataDirectory, '-cf', join(server.directory, 'classic.tar'), ...stateFolders])
  }
  for (const [step, delayMs] of cuts) {
    writes.acknowledged.length = countBefore
    for (const { dataDirectory, directory } of servers) {
      for (const name of stateFolders) rmSync(join(dataDirectory, name), { recursive: true })
      await output(['tar', '-C', dataDirectory, '-xf', join(directory, 'classic.tar')])
      await output(['sync', '-f', dataDirectory])
    }
    await startAll()
    await untilHint(first)
    let wasAcknowledged = false
    await writes.during(servers, async () => {
      wasAcknowledged = await cutDuringSwitch(first, step, delayMs)
    })
    await startAll()
    await writes.during(servers)
    await writes.expectOn(servers)
    const { format } = (await formatOf(first))!
    console.log(JSON.stringify({ step, delayMs, wasAcknowledged, format, writes: writes.acknowledged.length }))
    if (wasAcknowledged || step === 'manifest') expect(format).toBe('compact')
    for (const server of servers) await server.end('SIGKILL')
  }
})

/** Starts the node twice, as a service manager does. */
async function expectExitForUpgrade(server: Server): Promise<void> {
  for (let starts = 0; starts < 2; starts++) {
    await server.start()
    expect(await server.ended()).not.toBe(0)
    const lastLine = (await server.logTail()).trimEnd().split('\n').at(-1)
    console.log(`${server.name}: ${lastLine}`)
    expect(lastLine).toContain('upgrade this node')
  }
}

test('after ten minutes the switch ignores the absent nodes, which then ask for an upgrade and catch up', async () => {
  cluster = waiting.cluster
  const { writes, servers } = waiting
  const [a, b, voter, early, late] = servers as [Server, Server, Server, Server, Server]
  const upgrade = async (server: Server): Promise<void> => {
    await install(server, builtExecutable)
    await untilCompact(server)
    await writes.during([server])
    await writes.expectOn([a, b, server])
    expect(await server.ask('log', 'namespace/from-the-old-release')).toContain('from-the-old-release')
    expect(await Bun.file(join(server.directory, 'agent.log')).text()).not.toMatch(/is damaged|differs from/)
  }
  await until('the switch is accepted', () => switchAt(a, '--ignore-unreachable').then(Boolean, () => false), 900_000)
  await writes.during([a, b])

  // The first node receives Raft entries.
  await expectExitForUpgrade(early)
  // Peers keep at most 16 MiB of Raft entries, so the second node fetches blocks.
  const metadata = { generateName: 'large-', namespace: 'kube-public' }
  const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { text: 'x'.repeat(1e6) } })
  for (let index = 0; index < 24; index++) await a.kubectl(['create', '-f', '-'], { stdin })
  await expectExitForUpgrade(voter)
  await upgrade(voter)
  // Peers clear old blocks within a minute of 1,000 writes, so the third node needs a copy of the state.
  const count = writes.acknowledged.length + 1000
  await writes.during([a, b], () => until('enough is written', () => writes.acknowledged.length > count))
  await Bun.sleep(70_000)
  // The previous release does not exit in this case, but keeps asking.
  await late.start()
  await until('the peers refuse', async () => /no peer provides state.*upgrade this node/.test(await late.logTail()))
  for (const server of [late, early]) await upgrade(server)
})
