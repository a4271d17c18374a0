// Rotation: one-network shop
/** The table of deaths in docs/reference/failover.md. Each server runs a writer on a folder, and a mirrored one in each kind of namespace. */
import '../lab/needs-root.ts'
import { afterEach, expect, test } from 'bun:test'
import { siteLabel } from '../../api/object/site.ts'
import { selectGroups } from '../lab/groups.ts'
import type { Server } from '../lab/server.ts'
import { cutLine, restoreLine } from '../lab/sites/line.ts'
import { smallShop } from '../lab/sites/shop.ts'
import { SiteCluster, type SiteClusterOptions } from '../lab/sites/site-cluster.ts'
import { TwoServers } from '../lab/sites/two-servers.ts'
import { until } from '../lab/until.ts'
import { create } from './copied-volumes.ts'
import { RowWriter } from './row-writer.ts'

const kinds = ['folder', 'ordinary', 'protected'] as const
type Kind = (typeof kinds)[number]

/** Longer than a failover takes. */
const watchMs = 30_000
/** The standby has waived its failover after 30 s, and the site log's votes have moved after 70 s. */
const [shortCutMs, longCutMs] = [35_000, 80_000]

let site: TwoServers
let cluster: SiteCluster
let writers: { kind: Kind; home: Server; writer: RowWriter }[]
afterEach(() => site?.close(), 300_000)

const admin = (): Server => cluster.servers[0]!
const servers = (): Server[] => cluster.sites.at(-1)!.servers
const uplink = () => cluster.sites.at(-1)!.uplink

async function join(server: Server): Promise<void> {
  await server.start(['--join', await admin().token()])
  await cluster.untilReady([server])
}

/** The site's third server is not started yet. */
async function open(options: Partial<SiteClusterOptions>): Promise<[Server, Server, Server]> {
  const flags = ['--eviction-hard', 'none']
  cluster = await SiteCluster.open('deaths', { nodes: 3, perSite: 3, siteNames: ['shop'], flags, ...options })
  site = new TwoServers(cluster)
  await admin().up()
  if (options.voters) await admin().ask('node', 'voters', '1')
  for (const server of cluster.servers.slice(1, -1)) await join(server)
  if (options.publicMembers) await admin().kubectl(['cordon', admin().name])
  await create(
    admin(),
    ...kinds.map((name) => ({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name, labels: name === 'protected' ? { [siteLabel]: 'shop' } : {} },
    })),
  )
  writers = servers()
    .slice(0, 2)
    .flatMap((home) => kinds.map((kind) => ({ kind, home, writer: new RowWriter(kind, home.name, admin().directory) })))
  await bringHome()
  return servers() as [Server, Server, Server]
}

/** Creates the writers, or moves their volumes back by a handover. */
async function bringHome(): Promise<void> {
  const nodes = cluster.servers.filter(({ pid }) => pid !== undefined)
  for (const home of servers()) {
    const away = writers.filter((one) => one.home === home && one.writer.acknowledged.at(-1)?.node !== home.name)
    if (away.length === 0) continue
    const others = nodes.filter((node) => node !== home).map(({ name }) => name)
    await admin().kubectl(['taint', 'nodes', ...others, 'elsewhere:NoSchedule'])
    for (const { kind, writer } of away) {
      if (writer.acknowledged.length > 0) await admin().kubectl(['-n', kind, 'delete', 'pod', `${writer.name}-0`])
      else await writer.create(admin(), kind === 'folder' ? 'local-path' : undefined)
    }
    await Promise.all(away.map(({ writer }) => writer.untilWriting(home)))
    await admin().kubectl(['taint', 'nodes', ...others, 'elsewhere-'])
  }
}

/** @param waiving The standby that has no third vote. */
async function untilMirrored(waiving?: Server): Promise<void> {
  for (const { kind, home, writer } of writers)
    if (kind !== 'folder') await writer.untilMirrored(admin(), waiving !== undefined && home !== waiving)
}

/** The writers on other servers must continue. Those on the victim wait, unless their kind fails over. */
async function expectDeath(situation: string, victim: Server, failsOver: Kind[]): Promise<void> {
  const placed = writers.map((one) => ({ ...one, before: one.writer.acknowledged.at(-1)!.node }))
  const running = placed.filter(({ before }) => cluster.servers.find(({ name }) => name === before)!.pid !== undefined)
  const startSeconds = Math.floor(Date.now() / 1000)
  await site.powerOff(victim)
  await Bun.sleep(watchMs)
  const results = running.map(async ({ kind, writer, before }) => {
    const expected = before !== victim.name ? 'continues' : failsOver.includes(kind) ? 'fails over' : 'waits'
    if (expected !== 'waits') await writer.untilWriting()
    const since = writer.acknowledged.filter(({ atSeconds }) => atSeconds >= startSeconds)
    const last = since.findLast(({ node }) => node !== victim.name)
    const pauses = since.map(({ atSeconds }, at) => atSeconds - (since[at - 1]?.atSeconds ?? startSeconds))
    const result = !last ? 'waits' : last.node === before ? 'continues' : 'fails over'
    const pause = last ? `, longest pause ${Math.max(...pauses)} s` : ''
    console.log(`${situation}: ${victim.name} dies: ${kind} on ${before} ${result}${pause}`)
    expect(result, `${kind} on ${before}`).toBe(expected)
  })
  await Promise.all(results)
}

async function repair(...victims: Server[]): Promise<void> {
  await Promise.all(victims.map((victim) => site.powerOn(victim)))
  for (const { writer } of writers) {
    await writer.untilWriting()
    expect(writer.repeated).toEqual([])
  }
}

async function untilSiteVotes(count: number): Promise<void> {
  for (const server of servers().slice(0, count))
    await until(
      `${count} servers vote in the site log`,
      async () => {
        const log = (await server.status())?.siteLog
        return log?.leader !== undefined && log.voters.length === count
      },
      300_000,
    )
}

async function expectDeathDuringCut(situation: string, ms: number, victim: Server, failsOver: Kind[]): Promise<void> {
  await cutLine(uplink())
  await Bun.sleep(ms)
  await expectDeath(situation, victim, failsOver)
  await restoreLine(uplink())
}

/** Two servers, two with a witness, and three. */
async function onOneNetwork(): Promise<void> {
  const [voter, learner, third] = await open({})
  await untilMirrored(voter)
  await expectDeath('two servers', learner, [])
  const promotion = await voter.ask('volumes', 'promote', `ordinary/${learner.name}`, '--yes').catch(String)
  expect(promotion).toContain('may continue alone while there is no third vote')
  await repair(learner)
  await untilMirrored(voter)
  await expectDeath('two servers', voter, [])
  await site.powerOff(learner)
  await cluster.plugIn(learner)
  await learner.start()
  for (const { home, writer } of writers) if (home === learner) await writer.untilWriting()
  await repair(voter)

  await site.setWitness(site.startLanWitness())
  await untilMirrored()
  await bringHome()
  await untilSiteVotes(2)
  await untilMirrored()
  await expectDeath('two servers and a witness', voter, ['ordinary', 'protected'])
  await repair(voter)

  await join(third)
  await until('three nodes vote', async () => (await voter.status())?.quorum?.voters.length === 3, 300_000)
  await untilSiteVotes(3)
  await untilMirrored()
  await bringHome()
  await untilMirrored()
  await expectDeath('three servers', learner, ['ordinary', 'protected'])
  await repair(learner)
  await untilMirrored()
  await bringHome()
  await untilMirrored()
  await expectDeath('three servers', third, [])
  await expectDeath('three servers, one already dead', voter, [])
  await repair(voter, third)
}

/** Two servers, and then three, whose voter is elsewhere: connected and cut off. */
async function inShop(): Promise<void> {
  const [first, second, third] = await open({ ...smallShop, nodes: 4 })
  const rearm = async (victim: Server, votes: number): Promise<void> => {
    await repair(victim)
    await untilMirrored()
    await bringHome()
    await untilSiteVotes(votes)
    await untilMirrored()
  }
  await untilSiteVotes(2)
  await untilMirrored()
  await expectDeath('two servers, connected', first, ['ordinary', 'protected'])
  await rearm(first, 2)
  await expectDeathDuringCut('two servers, after a short cut', shortCutMs, first, [])
  await rearm(first, 2)
  await expectDeathDuringCut('two servers, after a long cut', longCutMs, second, [])
  await join(third)
  await rearm(second, 3)
  await expectDeathDuringCut('three servers, after a short cut', shortCutMs, first, ['protected'])
  await repair(first)
}

const groups = [
  { name: 'one-network', play: onOneNetwork },
  { name: 'shop', play: inShop },
]
for (const { name, play } of selectGroups(groups))
  test(`${name}: a mirror continues wherever a folder does, and loses no row`, play, 3_600_000)
