/** Probes the network on request. A probe costs a few kilobytes, and ends within seconds. */
import { connect } from 'node:net'
import HyperDHT from 'hyperdht'
import { within } from '../../clock/deadline.ts'
import { isOnLocalNetwork } from '../../link/local-address.ts'
import type { Logger } from '../../logger/logger.ts'
import { stableAddresses } from '../../udx/host-interfaces.ts'
import { endpointsOf } from '../dht/bootstrap-nodes.ts'
import type { Dht } from '../dht-choice.ts'
import { type Endpoint, formatEndpoint, isGlobal, isGlobalIpv6, resolveEndpoints, resolveIpv6 } from '../endpoint.ts'
import { openNode } from '../open-node.ts'
import { isOwnSocket } from '../own-socket.ts'
import { type Contact, type DhtObservations, natOf, type Observations, type Sighting } from './facts.ts'
import { observeHost } from './host-observations.ts'

const responseMs = 3000
const maxConfiguredHosts = 12
const nodesOfTable = 5

export interface ProbeTargets {
  dht: Dht
  /** `host:port` of rendezvous servers and public members. */
  rendezvous: readonly string[]
  /** `host:port` of members. Those with an IPv6 address of another network show whether IPv6 works. */
  members?: readonly string[]
}

/** Probes from the socket of a running DHT node. */
export async function probeFrom(
  node: HyperDHT,
  { dht, rendezvous, members = [] }: ProbeTargets,
): Promise<Observations> {
  const names = [...rendezvous, ...endpointsOf(dht)]
  const host = observeHost()
  const [ipv4, ipv6] = await Promise.all([resolveEndpoints(names), resolveIpv6([...rendezvous, ...members])])
  const isOther = (to: Endpoint) => to.host !== node.remoteAddress()?.host && !isOwnSocket(to, to.port)
  const configured = ipv4.filter(isOther).slice(0, maxConfiguredHosts)
  const known = node.toArray({ limit: Number.POSITIVE_INFINITY }).filter(isOther).slice(0, nodesOfTable)
  const remoteIpv6 = ipv6.filter((to) => isGlobalIpv6(to.host) && !isOnLocalNetwork(to.host))
  const [ofDht, overIpv6] = await Promise.all([
    pingAll(node, [...configured, ...known]),
    tcpContacts(remoteIpv6.slice(0, maxConfiguredHosts)),
  ])
  if (ofDht.dht === 'works') return { ...host, ...ofDht, contacts: overIpv6 }
  // A name that does not resolve is a silent DHT too.
  const isUsed = ofDht.silentHosts.length > 0 || (names.length > 0 && ipv4.length === 0)
  const contacts = [...overIpv6, ...(await onlyOverTcp(configured.filter((to) => isGlobal(to.host))))]
  return { ...host, ...ofDht, dht: isUsed ? 'silent' : 'unused', contacts }
}

/** Probes from a temporary socket, where no node runs. It announces nothing. */
export async function probeAlone(targets: ProbeTargets, log: Logger): Promise<Observations> {
  const { node } = await openNode({
    keyPair: HyperDHT.keyPair(),
    host: '0.0.0.0',
    port: 0,
    isBrief: true,
    mayPresume: false,
    bootstrap: { dht: targets.dht, rendezvous: await resolveEndpoints(targets.rendezvous), remembered: () => [] },
    isAllowed: () => false,
    log,
  })
  try {
    return await probeFrom(node, targets)
  } finally {
    await node.destroy({ force: true })
  }
}

async function pingAll(node: HyperDHT, targets: readonly Endpoint[]): Promise<DhtObservations> {
  const unique = [...new Map(targets.map((to) => [formatEndpoint(to), to])).values()]
  const { port } = node.socket.address()
  const responses: Sighting[] = []
  // Each node is asked twice, which tells a NAT with random ports from one that has just restarted.
  const ask = async (by: Endpoint) => {
    for (let count = 0; count < 2; count++) responses.push({ by, at: (await node.ping(by)).to })
  }
  await Promise.allSettled(unique.map((by) => within(responseMs, ask(by), () => new Error('late'))))
  if (responses.length === 0) return { dht: 'silent', nat: 'unknown', silentHosts: unique.map(({ host }) => host) }
  const sightings = responses.filter(({ by, at }) => isGlobal(by.host) && isGlobal(at.host))
  const nat = natOf(sightings, port, stableAddresses())
  return { dht: 'works', nat, externalHost: sightings.at(-1)?.at.host, silentHosts: [] }
}

/** A host that refuses UDP too has only stopped its DHT node, which says nothing about a firewall. */
async function onlyOverTcp(targets: readonly Endpoint[]): Promise<Contact[]> {
  const [contacts, udpErrors] = await Promise.all([tcpContacts(targets), Promise.all(targets.map(udpErrorOf))])
  return udpErrors.some((error) => error !== undefined) ? [] : contacts
}

async function tcpContacts(targets: readonly Endpoint[]): Promise<Contact[]> {
  const responds = await Promise.all(targets.map(respondsToTcp))
  return targets.filter((_, index) => responds[index]).map(({ host }) => ({ host, protocol: 'tcp' }))
}

function respondsToTcp({ host, port }: Endpoint): Promise<boolean | undefined> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const socket = connect({ host, port }, () => resolve(true))
  socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'))
  return unlessLate(promise).finally(() => socket.destroy())
}

async function udpErrorOf({ host, port }: Endpoint): Promise<string | undefined> {
  const { promise, resolve } = Promise.withResolvers<string | undefined>()
  const codeOf = (error: unknown) => (error as NodeJS.ErrnoException | undefined)?.code ?? 'unknown'
  try {
    const socket = await Bun.udpSocket({
      hostname: host.includes(':') ? '::' : '0.0.0.0',
      connect: { hostname: host, port },
      socket: { error: (...details: unknown[]) => resolve(codeOf(details.at(-1))) },
    })
    try {
      // DHT nodes ignore a datagram of one byte.
      socket.send(Buffer.alloc(1))
      return await unlessLate(promise)
    } finally {
      socket.close()
    }
  } catch (error) {
    // This host's own firewall has dropped the datagram, as one on the way would.
    return codeOf(error) === 'EPERM' ? undefined : codeOf(error)
  }
}

const unlessLate = <T>(result: Promise<T>): Promise<T | undefined> =>
  within(responseMs / 2, result, () => new Error('late')).catch(() => undefined)
