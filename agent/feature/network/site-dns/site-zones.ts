import type { Client } from '../../../../api/client/client.ts'
import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import { siteOf } from '../../../../api/object/site.ts'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { ZoneReport } from './shared/report.ts'
import type { SitePeers } from './site-peers.ts'
import { type StoredZone, zonesOfSite } from './stored-zones.ts'
import { ZoneController } from './zone-controller.ts'

interface Options {
  client: Client
  mesh: NodeMesh
  peers: SitePeers
  network: NetworkAccess
  log: Logger
  /** Asks for a call of `update`, because the node may be in another site. */
  nodeChanged(): void
}

/** Runs a controller for each zone of this node's site. Exists only while the cluster has a zone. */
export class SiteZones {
  readonly #options: Options
  readonly #controllers = new Map<string, ZoneController>()
  readonly #ownNode: Informer<Node>
  readonly #unsubscribes: (() => void)[]

  constructor(options: Options) {
    const { client, mesh, peers, log, nodeChanged } = options
    this.#options = options
    this.#ownNode = createInformer(client, nodes, { fieldSelector: `metadata.name=${peers.nodeName}`, log })
    this.#ownNode.addHandler({ added: nodeChanged, updated: nodeChanged })
    // A lost link may call for a takeover, and a new network for other mDNS sockets.
    this.#unsubscribes = [mesh.links.onChange(() => this.#wake()), mesh.onChange(() => this.#wake())]
  }

  async update(all: readonly StoredZone[]): Promise<void> {
    const site = siteOf(this.#ownNode.list()[0])
    const wanted = new Map(zonesOfSite(all, site).map((one) => [one.zone, { ...one, site: site! }]))
    for (const [zone, controller] of this.#controllers) {
      if (Bun.deepEquals(controller.settings, wanted.get(zone))) continue
      await controller.stop(!wanted.has(zone))
      this.#controllers.delete(zone)
    }
    const options = { ...this.#options, siteZones: () => [...this.#controllers.keys()] }
    for (const [zone, settings] of wanted)
      if (!this.#controllers.has(zone)) this.#controllers.set(zone, new ZoneController(settings, options))
    this.#wake()
  }

  reports(): ZoneReport[] {
    return [...this.#controllers.values()].flatMap((controller) => controller.report() ?? [])
  }

  async stop(): Promise<void> {
    for (const unsubscribe of this.#unsubscribes) unsubscribe()
    this.#ownNode.stop()
    await Promise.all(this.#controllers.values().map((controller) => controller.stop()))
  }

  #wake(): void {
    for (const controller of this.#controllers.values()) controller.wake()
  }
}
