import type { Client } from '../../../../api/client/client.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../../mesh/clock/clock.ts'
import type { NodeKey } from '../../../../mesh/identity/node-key.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { NodeMesh } from '../../../../mesh/node/index.ts'
import { ownerOf } from '../../../../mesh/port-mapping/mapping.ts'
import { PortMapper, type Wanted } from '../../../../mesh/port-mapping/port-mapper.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import type { CacheSource } from '../../../framework/lifecycle/first-object.ts'
import { createInformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import { portMappingConfigMap as name, settingsNamespace } from '../../../framework/settings.ts'
import type { portMappingFlags } from './flags.ts'
import { portMappingStatusCall, setPortMappingCall } from './rpc.ts'
import { portMappingSchema } from './settings.ts'
import type { PortMappingStatus } from './status.ts'

interface Needs {
  options: ValueOf<typeof portMappingFlags>
  mesh: Pick<NodeMesh, 'direct' | 'swarm' | 'links' | 'exposure' | 'onChange'>
  nodeKey: NodeKey
  log: Logger
}

const user = 'system:skein:port-mapping'
/** How long a stopping node waits for a running request, whose mapping it could not delete otherwise. */
const stopGraceMs = 1000

export async function start(
  node: Needs & { localApi: { client(user: string): Client; registry?: CacheSource } },
): Promise<Started> {
  const client = node.localApi.client(user)
  const started = keepMapped(node, client, node.localApi.registry)
  const set = handle(setPortMappingCall, async ({ enabled }) => {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { enabled: String(enabled) } }
    await client
      .resource(configmaps, settingsNamespace)
      .patch(name, object, { type: 'apply', fieldManager: 'skein', force: true })
  })
  return { ...started, admin: [...(started.admin ?? []), set] }
}

export async function startOnEdge(
  node: Needs & { siteClient(user: string): Client; apiReplica: CacheSource },
): Promise<Started> {
  return keepMapped(node, node.siteClient(user), node.apiReplica)
}

/** The setting is read from this node's own copy, so it also holds after a start without quorum. */
function keepMapped({ options, mesh, nodeKey, log: nodeLog }: Needs, client: Client, registry?: CacheSource): Started {
  const { direct, swarm, links } = mesh
  const log = nodeLog.child('port-mapping')
  const stored = createInformerOnUse(registry, client, configmaps, { namespace: settingsNamespace, name, log })
  const owner = ownerOf(nodeKey.seed)
  const mapper = new PortMapper({ owner, clock: systemClock, log, changed: (endpoint) => direct.setMapped(endpoint) })
  const disabledBy = (): PortMappingStatus['disabledBy'] => {
    if (options.disablesPortMapping) return 'node'
    return portMappingSchema.inspect(stored.list()[0]?.data).values.enabled ? undefined : 'cluster'
  }
  const wanted = (): Wanted | 'off' | 'public' | 'unneeded' => {
    if (disabledBy()) return 'off'
    if (swarm.publicAddress !== undefined) return 'public'
    if (!mesh.exposure.needsMappedPort) return 'unneeded'
    return { internalPort: direct.ipv4Port, seenHost: swarm.externalHost }
  }
  const stopping = new AbortController()
  const reconciler = new Reconciler({
    reconcile: () => mapper.reconcile(wanted(), stopping.signal),
    failed: ({ message }) => log.warn('the port mapping was not updated; trying again', { error: message }),
    retry: { firstMs: 15_000, maxMs: 3600_000 },
    cooldownMs: () => 1000,
  })
  const wake = (): void => reconciler.wake()
  stored.addHandler({ added: wake, updated: wake, deleted: wake })
  const subscriptions = [
    mesh.onChange(wake),
    // A router that restarts breaks the links, and forgets the mapping.
    links.onChange(() => {
      if (direct.mapped === undefined) return
      mapper.doubt()
      wake()
    }),
  ]
  const status = (): PortMappingStatus => {
    if (mapper.status.state !== 'off') return mapper.status
    return disabledBy() ? { state: 'off', disabledBy: disabledBy() } : { state: 'asking' }
  }
  return {
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe()
      stored.stop()
      const timer = setTimeout(() => stopping.abort(), stopGraceMs)
      await reconciler.stop()
      clearTimeout(timer)
      await mapper.reconcile('off')
    },
    status: () => ({ portMapping: status() }),
    admin: [handle(portMappingStatusCall, async () => status())],
  }
}
