import { rm } from 'node:fs/promises'
import { readPrivateFile, writePrivateFile } from '../identity/private-file.ts'
import type { PeerAddresses, PeerKey } from '../link/links.ts'
import type { Logger } from '../logger/logger.ts'
import { type Configuration, votersOf } from '../raft/configuration.ts'
import type { Dht } from '../swarm/dht-choice.ts'
import { parseDht } from '../swarm/dht-choice.ts'

/** What a node needs to find the others before it can read the state. */
export interface KnownPeers {
  /** The other members and the addresses that they announced. */
  peers: ReadonlyMap<PeerKey, PeerAddresses>
  /** Rendezvous servers as `host:port`: those in the join token, and those that have responded. */
  rendezvous: string[]
  /** The peers whose links the node kept open. Absent until it has had a place in the tree. */
  standing?: PeerKey[]
  /** The voters as the leader last named them. A learner's log does not record them. */
  voters?: PeerKey[]
}

/** No more rendezvous servers than this are stored. */
export const maxRendezvous = 16

interface File {
  format: 1
  peers: Record<PeerKey, PeerAddresses>
  rendezvous: string[]
  standing?: PeerKey[]
  voters?: PeerKey[]
}

/** Returns no peers if the file is missing or cannot be parsed. Peers are then discovered in other ways. */
export async function readKnownPeers(path: string): Promise<KnownPeers> {
  const nothing: KnownPeers = { peers: new Map(), rendezvous: [] }
  const text = await readPrivateFile(path)
  if (text === undefined) return nothing
  try {
    const { format, peers, rendezvous, standing, voters } = JSON.parse(text) as File
    return format === 1 ? { peers: new Map(Object.entries(peers)), rendezvous, standing, voters } : nothing
  } catch {
    return nothing
  }
}

export function writeKnownPeers(path: string, { peers, rendezvous, standing, voters }: KnownPeers): Promise<void> {
  const file: File = { format: 1, peers: Object.fromEntries(peers), rendezvous, standing, voters }
  return writePrivateFile(path, `${JSON.stringify(file)}\n`)
}

/** Stores the DHT of a token or snapshot as one line. */
export function writeJoinedDht(path: string, dht: string | undefined): Promise<void> {
  return dht === undefined ? rm(path, { force: true }) : writePrivateFile(path, `${dht}\n`)
}

/** A damaged file counts as `none`, because the automatic choice might be the public DHT. */
export async function readJoinedDht(path: string, log: Logger): Promise<Dht | undefined> {
  const text = await readPrivateFile(path)
  try {
    return parseDht(text?.trim())
  } catch {
    log.warn(`${path} is damaged, so this node uses no DHT: start it with --dht`)
    return 'none'
  }
}

/**
 * The voters, as far as this node knows them without a leader. Only a voter's log is up to date about them. Empty on a
 * learner that has not heard a leader since its upgrade to a release that stores them.
 */
export function knownVoters(self: PeerKey, logged: Configuration, { voters }: KnownPeers): readonly PeerKey[] {
  const inLog = votersOf(logged)
  return inLog.includes(self) ? inLog : (voters ?? inLog)
}

/** The union of both sets of addresses. */
export function mergedAddresses(known: PeerAddresses, met: PeerAddresses | undefined): PeerAddresses {
  if (met === undefined) return known
  return {
    ...known,
    udp: [...new Set([...met.udp, ...known.udp])],
    webSocket: [...new Set([...met.webSocket, ...known.webSocket])],
  }
}
