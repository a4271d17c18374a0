import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { ClusterClock } from '../../../../../mesh/clock/cluster-clock.ts'
import { previousFeatureLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import { LeadershipFeed } from '../../../../../mesh/node/leadership-feed.ts'
import { NodeMesh } from '../../../../../mesh/node/node-mesh.ts'
import { openTransports, type Transports } from '../../../../../mesh/node/transports.ts'
import { dhtOf } from '../../../../../mesh/swarm/dht-choice.ts'
import { type TransportSources, transportOptions } from '../../../../cluster/transport-options.ts'
import { maxListLength } from '../protocol/messages.ts'
import type { StoredRoster } from './stored-roster.ts'
import { Uplink } from './uplink.ts'

export interface EdgeMeshSources extends TransportSources {
  roster: StoredRoster
}

/** An edge node's connections. It takes no part in consensus and admits no joining nodes. */
export class EdgeMesh extends NodeMesh {
  readonly clock = new ClusterClock(systemClock)
  readonly roster: StoredRoster
  readonly leadership = new LeadershipFeed()
  readonly uplink: Uplink
  /** The codes of this node's warnings, which its uplink shows. */
  warningCodes: string[] = []

  private constructor(sources: EdgeMeshSources, opened: Transports) {
    const { roster } = sources
    super(opened, Buffer.from(roster.clusterKey, 'hex'))
    this.roster = roster
    const locate = () => ({
      ...this.finding,
      endpoints: this.addresses.udp,
    })
    let place = locate()
    this.uplink = new Uplink({
      links: this.links,
      clock: this.clock,
      roster,
      announcement: () => ({
        endpoints: place.endpoints.slice(0, maxListLength),
        neighbours: roster.nodes
          .map(({ key }) => key)
          .filter((key) => place.neighbours.includes(key))
          .slice(0, maxListLength),
        site: place.site,
        warnings: this.warningCodes,
      }),
      needsRelay: () => place.rendezvous.length === 0 && dhtOf(place) === 'none',
      isAlive: () => this.isAlive,
    })
    this.clock.hasOthers = () => this.uplink.peer !== undefined
    this.onChange(() => {
      place = locate()
      this.uplink.review()
    })
  }

  static async open(sources: EdgeMeshSources): Promise<EdgeMesh> {
    const mesh = new EdgeMesh(sources, await openTransports(transportOptions(sources)))
    await mesh.startDiscovery()
    return mesh
  }

  get skewMs(): number | undefined {
    return this.uplink.featureLevel === undefined ? undefined : this.clock.skewMs
  }

  get featureLevel(): number {
    return this.uplink.featureLevel ?? previousFeatureLevel
  }

  override live(): void {
    const isNews = !this.isAlive
    super.live()
    if (isNews) this.uplink.beat()
  }
}
