import { type ClientHistory, isDown, nodeOfPeer } from '../../lab/connections/records.ts'
import { until } from '../../lab/until.ts'
import type { Entry } from '../applications/connections.ts'
import { connectionsHost } from '../applications/manifests.ts'
import type { Invariant } from '../contracts.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'

type Client = ClientHistory & Entry

/** For the resets that are still on their way when the cluster has healed. */
const patienceMs = 30_000

/** Anything but the absence of its agent, or a link loss of a few seconds. */
const hasFailed = ({ round }: World, machine: Machine): boolean =>
  machine.faults.since(round.startMs).some(({ kind, isBrief }) => kind !== 'agent' && !isBrief)

/** A server that goes away takes its connections with it, and a client that only listens cannot know that. */
function hasLostEntry(world: World, { machine, address, isIngress }: Client): boolean {
  return (
    hasFailed(world, machine) || machine.address !== address || (isIngress && world.round.disturbedProxies.has(machine))
  )
}

/** The greeting of the container that serves now. */
async function currentPeer(world: World): Promise<string | undefined> {
  const machine = (world.bound?.servers ?? world.peers)[0]!
  const { status, body } = await machine.request(`http://${machine.address}/peer`, {
    headers: { host: connectionsHost },
  })
  return status === 200 ? body : undefined
}

function brokenConnections(world: World, clients: Client[], current: string): string[] {
  const server = world.named(nodeOfPeer(current))
  if (server === undefined || hasFailed(world, server) || world.round.mayStopApplications) return []
  const hasMoved = clients.some(({ machine, address }) => machine === server && machine.address !== address)
  return clients
    .filter(({ machine }) => machine.site === server.site && !hasMoved)
    .flatMap(({ group, connections }) =>
      connections
        .filter(({ peer, endedMs }) => peer === current && endedMs !== undefined)
        .map(({ endedMs }) => `${group} lost its connection to a live pod at ${new Date(endedMs!).toISOString()}`),
    )
}

function hangingConnections(world: World, clients: Client[], current: string): string[] {
  return clients.flatMap((client) => {
    const { peer, endedMs } = client.connections.at(-1)!
    if (endedMs !== undefined || nodeOfPeer(peer) === nodeOfPeer(current) || !isDown(client)) return []
    const wasCutOff = client.machine.site.lineFaults.since(world.round.startMs).length > 0
    return wasCutOff || world.round.isRestored ? [] : `${client.group} still waits for the pod on ${nodeOfPeer(peer)}`
  })
}

/** A connection to a live pod survives, and a connection to a pod that has failed over to another server ends. */
export const invariant: Invariant = async (world) => {
  const { connections, round, log } = world
  if (connections === undefined || round.unhealed.outages.length > 0) return []
  const current = await currentPeer(world)
  if (current === undefined) return [`the Ingress ${connectionsHost} does not respond`]
  const judged = (): Client[] => connections.histories().filter((client) => !hasLostEntry(world, client))
  const hanging = (): string[] => hangingConnections(world, judged(), current)
  // Those that remain are returned below.
  await until('the connections end', () => hanging().length === 0, patienceMs).catch(() => undefined)
  const kept = judged().filter(({ connections: [first] }) => first!.peer === current && first!.endedMs === undefined)
  log(`${judged().length} clients without timeouts are judged, and ${kept.length} of them have kept their connection`)
  return [...brokenConnections(world, judged(), current), ...hanging()]
}
