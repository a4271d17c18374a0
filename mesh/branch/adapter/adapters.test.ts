import { afterAll, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TestCluster } from '../../consensus/test/cluster.ts'
import { MemoryLinkNetwork } from '../../link/test/memory-links.ts'
import { silentLogger } from '../../logger/logger.ts'
import { MemoryStore } from '../../store/test/memory.ts'
import { openTunnels } from '../../tunnel/open-tunnels.ts'
import { until } from '../test/sleep.ts'
import { ToySite, text } from '../test/toy-site.ts'
import { consensusMain } from './consensus-main.ts'
import { countUnmergedRecords, fileDisk } from './file-disk.ts'
import { tunnelTransport } from './tunnel-transport.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-branch-'))
afterAll(() => rmSync(root, { recursive: true }))

test('two nodes run a branch over tunnels and private files', async () => {
  const site = new ToySite(2)
  const network = new MemoryLinkNetwork()
  const [primary, member] = [site.nodes[0]!, site.nodes[1]!]
  const directory = join(root, member.key)
  site.setLine(false)
  for (const node of site.nodes) {
    const links = network.join(node.key)
    const transport = tunnelTransport(openTunnels(links, silentLogger))
    links.setPeers(new Map(site.nodes.map(({ key }) => [key, { udp: [], webSocket: [] }])))
    await node.start(() => ({ transport, disk: fileDisk(join(root, node.key)) }))
    node.branch!.suspect(true)
  }
  try {
    expect(await countUnmergedRecords(directory)).toBe(0)
    expect(existsSync(directory)).toBe(false)
    await until('open', () => member.opening?.members.length === 2)
    expect(await member.write('w/large', 'x'.repeat(1_400_000))).toBe(2)
    expect(await primary.write('w/small')).toBe(2)
    expect((await primary.opening!.store.get('w/large'))?.value).toHaveLength(1_400_000)
    expect(await countUnmergedRecords(directory)).toBe(2)
    const modes = ['', ...readdirSync(directory)].map((name) => statSync(join(directory, name)).mode & 0o777)
    expect(modes).toEqual([0o700, 0o600, 0o600])
  } finally {
    await Promise.all(site.nodes.map(({ branch }) => branch!.stop()))
  }
}, 90_000)

test('an append overwrites a torn tail, and a failed replacement leaves the old file', async () => {
  const disk = fileDisk(join(root, 'files'))
  await disk.append('a', 0, Buffer.from('one torn tail'))
  await disk.append('a', 4, Buffer.from('two'))
  function* failing(): Generator<Uint8Array> {
    yield Buffer.from('half')
    throw new Error('no space')
  }
  await expect(disk.replace('a', failing())).rejects.toThrow('no space')
  expect(await disk.list()).toEqual(['a'])
  expect(text(await disk.read('a'))).toBe('one two')
})

test('a learner probes the quorum, and the leader is silent to it once it is cut off', async () => {
  const cluster = new TestCluster(join(root, 'cluster'))
  try {
    cluster.setMembers('12')
    const voter = await cluster.start('1')
    const { consensus } = await cluster.start('2')
    await until('a leader', () => consensus.leadership.leader)
    const main = consensusMain(consensus, new MemoryStore({ clock: consensus.clock }))
    expect([consensusMain(voter.consensus, main.store).isOnlyVoter(), main.isOnlyVoter()]).toEqual([true, false])
    cluster.links.cut('2')
    await until('silence', () => main.silenceMs() > 500)
    await main.sync()
    const healedMs = performance.now()
    cluster.links.heal('2')
    await main.probe()
    expect(main.silenceMs()).toBeLessThanOrEqual(performance.now() - healedMs)
  } finally {
    await cluster.close()
  }
}, 90_000)
