/**
 * Joins a server in each kind of site to a founder in each kind. SKEIN_FOUNDERS and SKEIN_JOINERS choose kinds, separated
 * by commas. SKEIN_WRITE_TABLE=1 writes docs/reference/network-pairs.md.
 */
import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { InternetCluster, type Path, settledPath } from '../../lab/internet-cluster.ts'
import type { Server } from '../../lab/server.ts'
import {
  type Cell,
  type FounderKind,
  founderKinds,
  type JoinerKind,
  joinerKinds,
  type Outcome,
  pairsPage,
  pathText,
} from './pair-table.ts'

type Result = 'direct' | 'websocket' | 'relayed' | 'fails'

const stablePorts: JoinerKind[] = ['public', 'plain', 'port-changing']
const withoutUdp: JoinerKind[] = ['udp-blocked', 'proxy-only']

function expected(founder: FounderKind, joiner: JoinerKind, hasRendezvous: boolean): Result {
  const pair = [founder, joiner]
  if (founder === 'public' && withoutUdp.includes(joiner)) return 'websocket'
  if (pair.some((kind) => withoutUdp.includes(kind))) return 'fails'
  if (pair.includes('ipv6-only') && !hasRendezvous) return 'fails'
  if (pair.includes('ipv6-only')) return founder === joiner ? 'direct' : 'relayed'
  if (pair.some((kind) => stablePorts.includes(kind))) return 'direct'
  return hasRendezvous ? 'relayed' : 'fails'
}

function resultOf({ link, pods }: Path): string {
  if (link === undefined || pods === undefined) return `link ${link}, pods ${pods}`
  if (link !== 'udp') return link
  return pods === 'tunnel' ? 'direct' : `a direct link, but pods by ${pods}`
}

/** A join has failed once its message has stayed for this long, unless it is expected to succeed. */
const stableMs = 15_000
const joinLimitMs = 90_000
const foundersAtOnce = 3

async function joinOutcome(joiner: Server, founder: Server, flags: string[], wanted: Result): Promise<Outcome> {
  const startMs = performance.now()
  await joiner.start(flags)
  for (let [message, sinceMs] = ['', startMs]; ; await Bun.sleep(100)) {
    const [status, nowMs] = [await joiner.status().catch(() => undefined), performance.now()]
    if (status?.node === joiner.name) break
    const shown = status?.parts.find(({ name }) => name === 'mesh')?.message ?? ''
    if (shown !== message) [message, sinceMs] = [shown, nowMs]
    const isStable = wanted === 'fails' && message !== '' && nowMs - sinceMs > stableMs
    if (isStable || nowMs - startMs > joinLimitMs) return { message }
  }
  const joinSeconds = (performance.now() - startMs) / 1000
  const accepts = (path: Path) => (wanted === 'fails' ? path.pods !== undefined : resultOf(path) === wanted)
  return { joinSeconds, ...(await settledPath(joiner, founder, accepts, 60_000)) }
}

/** One founder serves all joiners. It has one other member at a time, so that no third node can relay. */
async function cellsOf(founder: FounderKind, joiners: JoinerKind[], hasRendezvous: boolean): Promise<Cell[]> {
  if (joiners.length === 0) return []
  await using cluster = await InternetCluster.open(`pairs${founderKinds.indexOf(founder)}`)
  if (hasRendezvous) await cluster.addRendezvous()
  const equipment = { images: [], sharesExecutable: true }
  const first = await cluster.add(founder, equipment)
  const servers = new Map<JoinerKind, Server>()
  for (const kind of joiners) {
    const isShared = kind === 'same-carrier'
    const options = { ...equipment, sharesCarrierWith: isShared ? first : undefined }
    servers.set(kind, (await cluster.add(isShared ? 'carrier' : kind, options)).server)
  }
  await cluster.create()
  const cells: Cell[] = []
  const attempt = async (joiner: JoinerKind) => {
    const server = servers.get(joiner)!
    const flags = await cluster.joinFlags()
    const outcome = await joinOutcome(server, first.server, flags, expected(founder, joiner, hasRendezvous))
    const text = 'message' in outcome ? outcome.message : pathText(outcome)
    console.log(`${joiner} joins ${founder}${hasRendezvous ? ' with a rendezvous' : ''}: ${text}`)
    cells.push({ founder, joiner, hasRendezvous, outcome })
    await server.end('SIGTERM')
    if ((await first.server.nodeNames()).includes(server.name))
      await first.server.ask('node', 'remove', server.name, '--force')
  }
  const failing = joiners.filter((joiner) => expected(founder, joiner, hasRendezvous) === 'fails')
  await Promise.all(failing.map(attempt))
  // The public server is last, because a cluster changes its discovery once it has a public member.
  for (const joiner of joiners.toReversed()) if (!failing.includes(joiner)) await attempt(joiner)
  return cells
}

function chosen<Kind extends string>(variable: string, all: Kind[]): Kind[] {
  const names = process.env[variable]?.split(',') ?? all
  const unknown = names.find((name) => !all.includes(name as Kind))
  if (unknown !== undefined) throw new Error(`${variable} names ${unknown}: choose from ${all.join(', ')}`)
  return all.filter((kind) => names.includes(kind))
}

test('each pair of networks connects by the expected path, or says why it cannot', async () => {
  const [founders, joiners] = [chosen('SKEIN_FOUNDERS', founderKinds), chosen('SKEIN_JOINERS', joinerKinds)]
  const cells: Cell[] = []
  const errors: string[] = []
  const work = async () => {
    for (let founder = founders.shift(); founder !== undefined; founder = founders.shift()) {
      const fitting = joiners.filter((kind) => kind !== 'same-carrier' || founder === 'carrier')
      try {
        const alone = await cellsOf(founder, fitting, false)
        cells.push(...alone)
        const failed = fitting.filter((kind) => 'message' in alone.find(({ joiner }) => joiner === kind)!.outcome)
        cells.push(...(await cellsOf(founder, failed, true)))
      } catch (error) {
        errors.push(`${founder}: ${(error as Error).stack}`)
      }
    }
  }
  await Promise.all(Array.from({ length: foundersAtOnce }, work))
  expect(errors).toEqual([])
  if (process.env.SKEIN_WRITE_TABLE)
    await Bun.write(join(import.meta.dir, '../../../docs/reference/network-pairs.md'), pairsPage(cells))
  const unexpected = cells.flatMap(({ founder, joiner, hasRendezvous, outcome }) => {
    const wanted = expected(founder, joiner, hasRendezvous)
    const result = !('message' in outcome) ? resultOf(outcome) : outcome.message ? 'fails' : 'fails without a message'
    const pair = `${joiner} joins ${founder}${hasRendezvous ? ' with a rendezvous' : ''}`
    return result === wanted ? [] : [`${pair}: ${result}, expected ${wanted}`]
  })
  expect(unexpected).toEqual([])
}, 2_400_000)
