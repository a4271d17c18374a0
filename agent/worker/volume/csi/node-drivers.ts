import type { Client } from '../../../../api/client/client.ts'
import { managedAttachAnnotation } from '../../../../api/object/attached-volume.ts'
import { explicitZoneOf, zoneLabel } from '../../../../api/object/site.ts'
import { csinodes, nodes } from '../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../api/schema/generated/types/core-v1.ts'
import type { CSINodeDriver } from '../../../../api/schema/generated/types/storage-v1.ts'
import { KeyedMutex } from '../../../../mesh/concurrency/keyed-mutex.ts'
import type { Plugin } from '../../plugin/plugin-registry.ts'
import type { NodeInfo } from '../../runtime/generated/plugin/csi_pb.ts'
import { localObject } from '../driver/local-object.ts'
import { csiCallOptions, type Driver, withDriver } from './driver.ts'

const idsAnnotation = 'csi.volume.kubernetes.io/nodeid'

/** Tracks the CSI drivers registered on this node, and publishes them in the Node and CSINode objects. */
export class NodeDrivers {
  readonly #client: Client
  readonly #nodeName: string
  /** If several plugins have the same name, the last one is used. */
  #plugins: Plugin[] = []
  readonly #writes = new KeyedMutex()

  constructor(client: Client, nodeName: string) {
    this.#client = client
    this.#nodeName = nodeName
  }

  get names(): string[] {
    return this.#plugins.map(({ name }) => name)
  }

  async add(plugin: Plugin): Promise<void> {
    const { name, versions, endpoint } = plugin
    // The name becomes part of file paths.
    if (!/^[a-z0-9][\w.-]{0,62}$/i.test(name)) throw new Error(`${JSON.stringify(name)} is not a valid driver name`)
    if (!versions.some((version) => /^v?1\.\d/.test(version))) {
      throw new Error(`driver ${name} supports CSI ${versions.join(', ')}, but this node needs CSI 1`)
    }
    await this.#announce(name, endpoint)
    this.#plugins.push(plugin)
  }

  remove(plugin: Plugin): void {
    this.#plugins = this.#plugins.filter((other) => other !== plugin)
  }

  async use<T>(name: string, work: (driver: Driver) => Promise<T>): Promise<T> {
    const endpoint = this.#endpointOf(name)
    if (endpoint === undefined) throw new Error(`driver name ${name} not found in the list of registered CSI drivers`)
    return withDriver(endpoint, work)
  }

  /**
   * Publishes a driver's current node information, or its removal. Writes only differences, so a restart needs no
   * quorum.
   */
  announce(name: string): Promise<void> {
    return this.#announce(name, this.#endpointOf(name))
  }

  #endpointOf(name: string): string | undefined {
    return this.#plugins.findLast((plugin) => plugin.name === name)?.endpoint
  }

  async #announce(name: string, endpoint: string | undefined): Promise<void> {
    const info = endpoint ? await withDriver(endpoint, ({ node }) => node.nodeGetInfo({}, csiCallOptions)) : undefined
    if (info?.nodeId === '') throw new Error(`driver ${name} reported no ID for this node`)
    await this.#writes.run('', async () => {
      const node = await this.#client.resource(nodes).get(this.#nodeName, { resourceVersion: '0' })
      await this.#label(node, name, info)
      await this.#list(node, name, info && entryOf(name, info))
    })
  }

  /** Topology labels stay when a driver is removed, because volumes and pods were placed by them. */
  async #label({ metadata }: Node, name: string, info: NodeInfo | undefined): Promise<void> {
    const labels = info?.accessibleTopology?.segments ?? {}
    const added = Object.keys(labels).filter((key) => metadata!.labels?.[key] !== labels[key])
    // The driver's zone replaces one that only repeats the site's name.
    const existing: Record<string, string | undefined> = {
      ...metadata!.labels,
      [zoneLabel]: explicitZoneOf({ metadata }),
    }
    const taken = added.find((key) => existing[key] !== undefined)
    if (taken !== undefined) {
      throw new Error(
        `detected topology value collision: driver reported "${taken}":"${labels[taken]}" but existing label is "${taken}":"${metadata!.labels![taken]}"`,
      )
    }
    const { [idsAnnotation]: text = '{}', [managedAttachAnnotation]: managed } = metadata!.annotations ?? {}
    const ids = JSON.stringify({ ...JSON.parse(text), [name]: info?.nodeId })
    if (ids === text && managed !== undefined && added.length === 0) return
    const annotations = { [idsAnnotation]: ids === '{}' ? null : ids, [managedAttachAnnotation]: 'true' }
    await this.#client.resource(nodes).patch(this.#nodeName, { metadata: { labels, annotations } }, { type: 'merge' })
  }

  async #list(node: Node, name: string, entry: CSINodeDriver | undefined): Promise<void> {
    const resource = this.#client.resource(csinodes)
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Node', name: this.#nodeName, uid: node.metadata!.uid! }]
    const metadata = { name: this.#nodeName, ownerReferences }
    const present = await localObject(this.#client, csinodes, this.#nodeName)
    if (present === undefined) {
      if (entry) await resource.create({ metadata, spec: { drivers: [entry] } })
      return
    }
    const write = (drivers: CSINodeDriver[]) =>
      resource.patch(this.#nodeName, { metadata, spec: { drivers } }, { type: 'merge' })
    const before = present.spec.drivers?.find((driver) => driver.name === name)
    const others = present.spec.drivers?.filter((driver) => driver !== before) ?? []
    const isSame =
      before?.nodeID === entry?.nodeID && `${before?.topologyKeys ?? ''}` === `${entry?.topologyKeys ?? ''}`
    // Only the count of an existing entry is mutable.
    if (before && !isSame) await write(others)
    if (entry && !(isSame && before?.allocatable?.count === entry.allocatable?.count)) await write([...others, entry])
  }
}

function entryOf(name: string, { nodeId, accessibleTopology, maxVolumesPerNode }: NodeInfo): CSINodeDriver {
  const count = Math.min(Number(maxVolumesPerNode), 2 ** 31 - 1)
  const topologyKeys = Object.keys(accessibleTopology?.segments ?? {}).sort()
  return { name, nodeID: nodeId, topologyKeys, ...(count > 0 && { allocatable: { count } }) }
}
