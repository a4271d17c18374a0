/** The events of a year, and how each is played. */
import { join } from 'node:path'
import { createSigningKey } from '../../fixtures/signed-release.ts'
import { type ClientHistory, isDown, nodeOfPeer } from '../../lab/connections/records.ts'
import type { Repair } from '../../lab/faults/lan.ts'
import { RealServer } from '../../lab/real-server.ts'
import type { Server } from '../../lab/server.ts'
import { isServing } from '../../lab/sites/shop.ts'
import { deriveRelease } from '../../lab/sites/upgrade-scene.ts'
import { nextVictim, type Play, type PlayedEvent, type Role } from './accounting.ts'
import { Evictions } from './evictions.ts'
import type { Lan, Placement } from './lan.ts'

/** The least observation after an event's last action, and the longest wait for clients that are still down. */
const [quietMs, graceMs] = [5000, 20_000]
/** A returning server's second outage, or a retransmission after a loss of 10 s, comes within this time. */
const afterReturnMs = 15_000

export interface YearEvent extends Omit<PlayedEvent, 'plays'> {
  play(lan: Lan): AsyncGenerator<Play>
}

type Facts = Partial<Omit<Play, 'toMs' | 'clients'>>

/** Waits for each client that is down until `graceMs` after `sinceMs`, or after it went down, if that is later. */
async function untilRecovered(lan: Lan, sinceMs: number, absentNode?: string): Promise<void> {
  const mayRecover = (client: ClientHistory): boolean =>
    client.place !== absentNode &&
    isDown(client) &&
    Date.now() < Math.max(client.outages.at(-1)!.fromMs, sinceMs) + graceMs
  const lastMs = Date.now() + graceMs
  while (Date.now() < lastMs && lan.clients.histories().some(mayRecover)) await lan.sleep(500)
}

/** Gives all clients new connections, and observes them from `act` until the cluster is whole again. */
async function observe(lan: Lan, act: () => Promise<Facts>, leastMs = quietMs, serversOn = 3): Promise<Play> {
  await lan.reconnect(serversOn)
  // Real connections are not all a few milliseconds old when something happens.
  await lan.sleep(1000)
  const fromMs = Date.now()
  const facts = await act()
  const actedMs = Date.now()
  await lan.untilWhole()
  await lan.sleep(Math.max(actedMs + leastMs - Date.now(), quietMs))
  await untilRecovered(lan, actedMs, facts.absentNode)
  return { fromMs, roles: [], ...facts, toMs: Date.now(), clients: lan.clients.histories() }
}

/** The server goes away now, with its pods and its addresses. */
function lossOf({ roles, peers }: Placement, { name }: Server): Facts {
  const own = roles.get(name)!
  const lost = { atMs: Date.now(), peers: peers.filter((peer) => nodeOfPeer(peer) === name), addresses: own }
  return { roles: own, lost, absentNode: name }
}

/** Plays an event until it has both hit and spared the database and the holders of the two WebSocket addresses. */
async function* onEachRole(
  lan: Lan,
  act: (server: Server, placement: Placement) => Promise<Facts>,
  leastMs?: number,
): AsyncGenerator<Play> {
  const played: Role[][] = []
  for (;;) {
    const placement = await lan.placement()
    const name = nextVictim(placement.roles, played, ['database', 'ingress', 'chat-address'])
    if (name === undefined) return
    const roles = placement.roles.get(name)!
    played.push(roles)
    yield { ...(await observe(lan, () => act(lan.named(name), placement), leastMs)), roles }
  }
}

/** Keeps the fault until Skein has given up the server's pods and the database runs, and then until the clients have recovered. */
async function holdFault(lan: Lan, server: Server, peers: string[]): Promise<Record<string, number>> {
  using evictions = new Evictions(lan.other(server))
  await lan.until("the server's pods are evicted", async () => peers.every((peer) => peer in evictions.atMs))
  await lan.until('the database runs', async () =>
    (await lan.pods(lan.other(server))).some(
      (pod) => pod.metadata!.name === 'db-0' && pod.spec!.nodeName !== server.name && isServing(pod),
    ),
  )
  const replacedMs = Date.now()
  await lan.sleep(quietMs)
  await untilRecovered(lan, replacedMs, server.name)
  return evictions.atMs
}

function serverFault(minutes: number, begin: (lan: Lan, server: Server) => Promise<Repair>): YearEvent['play'] {
  const act = async (lan: Lan, server: Server, placement: Placement): Promise<Facts> => {
    const loss = lossOf(placement, server)
    const repair = await begin(lan, server)
    const givenUpMs = await holdFault(lan, server, loss.lost!.peers)
    const repairedMs = Date.now()
    await repair()
    return { ...loss, givenUpMs, fault: { repairedMs, lastsMs: minutes * 60_000 } }
  }
  return (lan) => onEachRole(lan, (server, placement) => act(lan, server, placement), afterReturnMs)
}

async function* rollout(lan: Lan): AsyncGenerator<Play> {
  const { peers } = await lan.placement()
  yield observe(lan, async () => {
    await lan.servers[0]!.kubectl(['rollout', 'restart', 'deployment/chat'])
    await lan.servers[0]!.kubectl(['rollout', 'status', 'deployment/chat', '--timeout=170s'])
    return { lost: { atMs: Date.now(), peers: peers.filter((peer) => peer.startsWith('chat-')), addresses: [] } }
  })
}

async function* upgrade(lan: Lan): AsyncGenerator<Play> {
  const [first, keyFile] = [lan.servers[0]!, join(lan.shared, 'key')]
  createSigningKey(keyFile)
  await first.ask('upgrade', 'trust', `${keyFile}.pub`)
  const { version } = (await first.status())!
  const release = await deriveRelease(join(lan.shared, 'next'), keyFile, { executable: lan.executable, version })
  yield observe(lan, async () => {
    await first.ask('upgrade', release, '--detach', '--min-healthy', '30s')
    await lan.cluster.until('all servers are upgraded', async () => {
      await lan.sleep(2000)
      return (await first.kubectl(['get', 'upgrades', '-o', 'jsonpath={.items[0].status.phase}'])) === 'Upgraded'
    })
    return {}
  })
}

/** Without a drain. The server boots again at once. */
async function plainReboot(lan: Lan, server: RealServer, placement: Placement): Promise<Facts> {
  const { reboots } = server
  await server.machine.run('systemctl reboot')
  await lan.until('the server has shut down', async () => server.reboots > reboots)
  const loss = lossOf(placement, server)
  await server.boot()
  await lan.cluster.untilReady([server])
  return { ...loss, fault: { repairedMs: Date.now(), lastsMs: 180_000 } }
}

async function* reboots(lan: Lan): AsyncGenerator<Play> {
  for (const server of lan.servers) {
    const placement = await lan.placement()
    yield observe(lan, async () => {
      if (server instanceof RealServer) return plainReboot(lan, server, placement)
      await lan.other(server).kubectl(['drain', server.name, '--ignore-daemonsets', '--timeout=170s'])
      const loss = lossOf(placement, server)
      const plugIn = await lan.shutDown(server)
      const offMs = Date.now()
      await lan.sleep(2 * quietMs)
      await untilRecovered(lan, offMs, server.name)
      const repairedMs = Date.now()
      await plugIn()
      await lan.boot(server)
      await lan.cluster.untilReady([server])
      await lan.other(server).kubectl(['uncordon', server.name])
      return { ...loss, fault: { repairedMs, lastsMs: 180_000 } }
    })
  }
}

async function crash(lan: Lan, server: Server): Promise<Facts> {
  await server.end('SIGKILL')
  await lan.cluster.untilReady([server])
  return {}
}

async function powerCut(lan: Lan, server: Server): Promise<Repair> {
  const plugIn = await lan.cutPower(server)
  return () => plugIn().then(() => lan.boot(server))
}

/** The last loss hits the holder of the Ingress's address, and the others hit the server with the fewest addresses. */
async function* linkLosses(lan: Lan): AsyncGenerator<Play> {
  const seconds = [1, 3, 6, 10, 3]
  for (const [index, lossSeconds] of seconds.entries()) {
    const countOf = (roles: Role[]): number => roles.filter((role) => role !== 'database').length
    const servers = [...(await lan.placement()).roles].sort(([, a], [, b]) => countOf(a) - countOf(b))
    const [name, roles] = index < seconds.length - 1 ? servers[0]! : servers.find(([, own]) => own.includes('ingress'))!
    const act = async (): Promise<Facts> => {
      const plugIn = await lan.pullCable(lan.named(name))
      await lan.sleep(lossSeconds * 1000)
      await plugIn()
      return { roles }
    }
    yield observe(lan, act)
  }
}

/** Only Skein's start counts. */
async function* totalPowerCut(lan: Lan): AsyncGenerator<Play> {
  const { roles, peers } = await lan.placement()
  yield observe(lan, async () => {
    // Most real connections are older than this. Nodes do not store younger ones.
    await lan.sleep(60_000)
    const lost = { atMs: Date.now(), peers, addresses: [...roles.values()].flat() }
    const repairs = await Promise.all(lan.servers.map((server) => powerCut(lan, server)))
    const fromMs = Date.now()
    await Promise.all(repairs.map((repair) => repair()))
    // The API still shows the pods as ready that ran before the cut.
    await lan.until('the clients in pods have started', async () => {
      const restarted = lan.clients.histories().filter(({ startedMs }) => startedMs > fromMs)
      return new Set(restarted.map(({ place }) => place)).size === lan.servers.length
    })
    return { fromMs, lost }
  })
}

/** Only the new server's start counts here. The old server's death is one of the power cuts. */
async function* replacement(lan: Lan): AsyncGenerator<Play> {
  const placement = await lan.placement()
  const candidates = [...placement.roles].filter(([, roles]) => !roles.includes('database'))
  const [name] = candidates.sort(([, a], [, b]) => b.length - a.length)[0]!
  const server = lan.named(name)
  const plugIn = await lan.cutPower(server)
  await holdFault(lan, server, lossOf(placement, server).lost!.peers)
  await lan.wipe(server)
  const token = await lan.other(server).token()
  const act = async (): Promise<Facts> => {
    await plugIn()
    await lan.boot(server, ['--replace', '--join', token])
    await lan.cluster.untilReady([server])
    await server.writeKubeconfig()
    return { absentNode: name }
  }
  yield observe(lan, act, quietMs, 2)
}

/** In the order in which they are played. */
export const yearEvents: YearEvent[] = [
  { name: 'rollout', perYear: 100, play: rollout },
  { name: 'upgrade', perYear: 12, play: upgrade },
  { name: 'crash', perYear: 3, play: (lan) => onEachRole(lan, (server) => crash(lan, server)) },
  { name: 'link', perYear: 0, play: linkLosses },
  { name: 'reboots', perYear: 12, isSequence: true, play: reboots },
  { name: 'cable', perYear: 2, play: serverFault(5, (lan, server) => lan.pullCable(server)) },
  // Two servers that return, and the one that is replaced.
  { name: 'power', perYear: 3, play: serverFault(30, powerCut) },
  { name: 'blackout', perYear: 1, play: totalPowerCut },
  { name: 'replacement', perYear: 1, play: replacement },
]
