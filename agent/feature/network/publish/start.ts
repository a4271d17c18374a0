import { createHmac } from 'node:crypto'
import { EventRecorder } from '../../../../api/client/event/event-recorder.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import { ingresses } from '../../../../api/schema/generated/resources.ts'
import { pinnedKeySet } from '../../../../mesh/identity/keys/key-sets.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import type { Membership } from '../../../../mesh/identity/membership.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import type { WatchedOwners } from '../ingress/index.ts'
import { listPublished, setPublished } from './admin.ts'
import { isOfPublishing } from './annotations.ts'
import type { publishFlags } from './flags.ts'
import type { Published } from './publication.ts'
import type { Publisher } from './publisher.ts'
import { listPublishedCall, setPublishedCall } from './rpc.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof publishFlags>
  liveKeyring: LiveKeyring
  mesh: Mesh
  cluster: { membership: Membership }
  localApi: LocalApi
  networkAccess: NetworkAccess
}

/** Exposes applications behind NAT through public hosts. Until one is published, it only watches annotations. */
export async function start(node: Needs): Promise<Started> {
  const { networkAccess: access, options, mesh } = node
  const { clock } = mesh.consensus
  const log = node.log.child('publish')
  const client = node.localApi.client('system:skein-publish')
  const seed = () =>
    createHmac('sha256', pinnedKeySet(node.liveKeyring.current).clusterSeed).update('skein publish').digest()
  const informer = createInformer(client, ingresses, { log })
  await informer.synced()
  const services = new Map<string, Published>()
  const objects = () => [
    ...informer.list().map((object): Published => ({ kind: 'Ingress', object })),
    ...services.values(),
  ]
  let owners: WatchedOwners | undefined
  const load = async () => {
    const { Publisher } = await import('./publisher.ts')
    const { WatchedOwners } = await import('../ingress/index.ts')
    const followed = new WatchedOwners(client, log, () => saw())
    owners = followed
    return new Publisher({
      hostOwners: () => followed.current(),
      client,
      access,
      view: () => node.localApi.registry.view(),
      ignoresPolicies: options.disabled?.includes('network-policy'),
      seed,
      objects,
      clock,
      log,
      events: new EventRecorder(client, clock, log),
      nodeName: node.assignment.nodeName,
      nodeAddress: node.addresses.node,
      runDirectory: node.directory.run,
      serviceCidr: node.assignment.serviceCidr,
      secondary: () => node.assignment.secondary,
      allowance: options.publishAllowance,
      rendezvous: () => rendezvousOf(node),
    })
  }
  let publisher: Promise<Publisher> | undefined
  let isStopped = false
  const saw = (...seen: (KubernetesObject | undefined)[]) => {
    // A practice cluster has the original's key, and would take over its tunnels.
    if (node.liveKeyring.current.operations.isPractice) return
    if (!isStopped && (options.publishAllowance || seen.some(isOfPublishing))) publisher ??= load()
    void publisher?.then((loaded) => loaded.changed())
  }
  informer.addHandler({ added: saw, updated: saw, deleted: saw })
  access.followServices((key) => {
    const object = access.service(key)
    if (object && isOfPublishing(object)) services.set(key, { kind: 'Service', object })
    else if (!services.delete(key)) return
    saw(object)
  })
  saw(access.nodes().find(({ metadata }) => metadata?.name === node.assignment.nodeName))
  const unfollow = node.liveKeyring.onChange(() => saw())
  return {
    async stop() {
      isStopped = true
      unfollow()
      informer.stop()
      const loaded = await publisher
      owners?.stop()
      await loaded?.stop()
    },
    admin: [
      handle(listPublishedCall, async () => listPublished(objects(), seed())),
      handle(setPublishedCall, async (request) => setPublished(client, request)),
    ],
  }
}

/** The rendezvous servers of any node, except public members, which announce a tunnel server by annotation instead. */
function rendezvousOf({ options, mesh: { remembered }, cluster: { membership } }: Needs): string[] {
  const keys = membership.members.map(({ key }) => key)
  const ofMembers = new Set(
    keys.flatMap((key) => [membership.finding(key)?.publicAddress, ...membership.addresses(key).udp]),
  )
  const ofOthers = keys.flatMap((key) => membership.finding(key)?.rendezvous ?? [])
  return [...new Set([...options.mesh.rendezvous, ...remembered.rendezvous, ...ofOthers])].filter(
    (place) => !ofMembers.has(place),
  )
}
