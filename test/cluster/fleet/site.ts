import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeAssignment } from '../../../agent/cluster/assignment/node-assignment.ts'
import { writeFirstEntries } from '../../../agent/cluster/encryption/first-entries.ts'
import { logPolicies } from '../../../agent/cluster/write-kinds.ts'
import { type LocalApi, startLocalApi } from '../../../api/local/local-api.ts'
import type { Clock } from '../../../mesh/clock/clock.ts'
import type { Consensus } from '../../../mesh/consensus/consensus.ts'
import { createKeyring } from '../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../mesh/identity/keys/live-keyring.ts'
import type { MemberDiscovery } from '../../../mesh/identity/member.ts'
import type { Membership } from '../../../mesh/identity/membership.ts'
import type { PeerAddresses, PeerKey } from '../../../mesh/link/links.ts'
import { openLinks } from '../../../mesh/link/open-links.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'
import { addressesAt } from '../../../mesh/node/addresses.ts'
import { Guests } from '../../../mesh/node/guests.ts'
import { meshFilesAt, openReplica, Replication } from '../../../mesh/node/index.ts'
import { openTunnels } from '../../../mesh/tunnel/open-tunnels.ts'
import { port, Uplink } from './uplink.ts'

/** What all sites share. */
export interface World {
  directory: string
  clock: Clock
  log: Logger
  internet: Map<string, Uplink>
}

export const ranges = { clusterCidr: '10.64.0.0/14', serviceCidr: '10.43.0.0/16', nodeCidr: '10.44.0.0/16' }
const identity = { cluster: 'c'.repeat(64), seed: new Uint8Array(32).fill(7), generation: 1 }

const keyring = await createKeyring('fleet', Date.now())

/** A site with one full peer, over a simulated network. Number 0 creates the cluster. */
export class Site {
  cpuMs = 0
  readonly name: string
  readonly uplink: Uplink
  readonly addresses: PeerAddresses
  readonly finding: MemberDiscovery
  consensus!: Consensus
  membership!: Membership
  api!: LocalApi
  readonly #world: World

  constructor(
    world: World,
    readonly number: number,
    readonly isPublic: boolean,
  ) {
    this.#world = world
    this.name = `shop-${number}`
    this.uplink = new Uplink(`198.18.${number >> 8}.${number & 255}`, this, world.internet)
    this.addresses = addressesAt([`${this.uplink.host}:${port}`])
    this.finding = {
      rendezvous: ['198.19.0.1:49737'],
      publicAddress: isPublic ? this.addresses.udp[0] : undefined,
      listens: isPublic,
      neighbours: [],
      usesPublicDht: false,
      isQuiet: true,
    }
  }

  /** Resolves when the API serves. `peers` are the members that a join would have named. */
  async start(peers: Map<PeerKey, PeerAddresses>): Promise<void> {
    const { clock } = this.#world
    const log = this.#world.log.child(this.name)
    const directory = join(this.#world.directory, this.name)
    mkdirSync(join(directory, 'view'), { recursive: true })
    const links = await openLinks({
      self: this.uplink.key,
      transports: [this.uplink],
      clock,
      random: Math.random,
      log,
      isLocalAddress: () => false,
    })
    const replication = new Replication({
      links,
      tunnels: openTunnels(links, log),
      files: meshFilesAt(directory),
      identity: { ...identity, secret: randomBytes(32) },
      clock,
      log,
      policies: logPolicies,
      failed: ({ message }) => {
        throw new Error(`${this.name} has failed: ${message}`)
      },
    })
    this.consensus = replication.consensus
    const { store, membership } = await openReplica(replication, {
      name: this.name,
      isFounder: this.number === 0,
      nodeKey: { format: 1, seed: randomBytes(32).toString('hex') },
      liveKeyring: new LiveKeyring(keyring),
      network: {
        links,
        guests: new Guests(),
        remembered: { peers, rendezvous: [] },
        finding: this.finding,
        addresses: this.addresses,
        rendezvous: [],
        setPeers: (all) => links.setPeers(all),
        onChange: () => () => {},
      },
      peersFile: join(directory, 'peers.json'),
      log,
      firstEntries: ({ store, log }) =>
        writeFirstEntries(store, log, { ...ranges, nodeName: this.name } as NodeAssignment),
    })
    this.membership = membership
    this.api = await startLocalApi({ store, peer: this.name, clock: this.consensus.clock, log })
  }

  get leads(): boolean {
    return this.consensus?.leadership.role === 'leader'
  }
}
