import type { Client } from '../../../../api/client/client.ts'
import { ApiError, isReason } from '../../../../api/object/api-error.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { clusterrolebindings, configmaps, deployments, secrets } from '../../../../api/schema/generated/resources.ts'
import { hostInterfaces } from '../../../../mesh/udx/host-interfaces.ts'
import { nameOf, namespaceOf } from '../../../control/object/meta.ts'
import { AdminRefusal } from '../../../framework/admin-rpc.ts'
import {
  bgpAdvertisementsRef,
  enablePools,
  installedMetalLb,
  overlap,
  parseRange,
  poolNamespaces,
  poolsRef,
} from '../load-balancer/index.ts'
import { bgpCrds } from './declared-crds.ts'
import { readAdvertisement } from './model/advertisement.ts'
import { attempt, InvalidField, quoted } from './model/fields.ts'
import { enabledMarker, importAnnotation, peersRef, podClientsAnnotation, profilesRef } from './model/kinds.ts'
import { readPassword, readPeer, slowFailoverAdvice } from './model/peer.ts'
import type { NewPeer } from './rpc.ts'

export interface AdminSources {
  client: Client
}

type Manifest = [ResourceRef, KubernetesObject & Record<string, unknown>]

const namespace = poolNamespaces[0]!
/** Marks the objects that `skein bgp add` created for a peer. */
const peerLabel = 'skein.local/bgp-peer'
/** Detects a failure in 600 ms. MetalLB's defaults take 900 ms. */
const fastBfd = { receiveInterval: 200, transmitInterval: 200, detectMultiplier: 3 }

export async function enableBgp({ client }: AdminSources): Promise<Record<string, never>> {
  await refuseBesideMetalLb(client)
  // The marker comes first, because the next object does not enable BGP again once its CRD exists.
  const marker = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: enabledMarker } }
  await client
    .resource(configmaps, 'kube-system')
    .patch(enabledMarker, marker, { type: 'apply', fieldManager: 'skein' })
  return enablePools(client, bgpCrds)
}

async function refuseBesideMetalLb(client: Client): Promise<void> {
  const [all, bindings] = await Promise.all([
    client.resource(deployments).list(),
    client.resource(clusterrolebindings).list(),
  ])
  if (installedMetalLb(all.items, bindings.items))
    throw new AdminRefusal('MetalLB is installed and runs BGP itself: configure it with kubectl, or uninstall it first')
}

async function isEnabled(client: Client): Promise<boolean> {
  const { items } = await client
    .resource(configmaps, 'kube-system')
    .list({ fieldSelector: `metadata.name=${enabledMarker}` })
  return items.length > 0
}

/** Creates all objects of a peer, or none. */
export async function addPeer(sources: AdminSources, request: NewPeer): Promise<{ name: string; warning?: string }> {
  const [{ client }, { name }] = [sources, request]
  if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(name) || name.endsWith('-'))
    throw new AdminRefusal('the name of a peer has up to 63 lower-case letters, digits and dashes, such as router-1')
  const manifests = attempt(() => manifestsOf(request))
  if (manifests instanceof InvalidField) throw new AdminRefusal(manifests.advice)
  await refuseBesideMetalLb(client)
  const peers = await listed(client, peersRef)
  if (peers.length > 0 && !(await isEnabled(client)))
    throw new AdminRefusal(
      `this would also connect the existing BGP peers (${peers.map(nameOf).join(', ')}): run skein bgp enable to use them, or delete them first`,
    )
  const existing = peers.find((peer) => nameOf(peer) === name)
  if (existing)
    throw new AdminRefusal(
      `the BGP peer ${name} already exists: change it with kubectl -n ${namespaceOf(existing)} edit bgppeer ${name}`,
    )
  const poolObjects = await listed(client, poolsRef)
  const pools = poolObjects.map(nameOf)
  const missing = request.pools?.find((pool) => !pools.includes(pool))
  if (missing !== undefined) throw new AdminRefusal(`no pool is named ${quoted(missing)}: skein pool list shows them`)
  await enableBgp(sources)
  await removeCompanions(client, name)
  const created: Manifest[] = []
  try {
    for (const [ref, object] of manifests) {
      await client.resource(ref, namespace).create(object)
      created.unshift([ref, object])
    }
  } catch (error) {
    for (const [ref, object] of created) await client.resource(ref, namespace).delete(nameOf(object))
    throw error instanceof ApiError ? new AdminRefusal(error.message) : error
  }
  const local = request.pools?.length ? [] : poolObjects.filter(({ spec }) => isOnOwnNetwork(spec?.addresses ?? []))
  const warnings = [
    ...(request.bfd && request.gracefulRestart ? [slowFailoverAdvice] : []),
    ...local.map(
      (pool) =>
        `the pool ${nameOf(pool)} is in the nodes' own network, and is now also announced by BGP, which can reset its open connections: to leave it to ARP, remove this peer and add it with --pool`,
    ),
  ]
  return { name, warning: warnings.join('\n! ') || undefined }
}

function isOnOwnNetwork(addresses: readonly string[]): boolean {
  const networks = Object.values(hostInterfaces())
    .flatMap((list = []) => list)
    .flatMap(({ cidr, internal }) => (cidr && !internal && parseRange(cidr)) || [])
  const ranges = addresses.flatMap((text) => parseRange(text) ?? [])
  return ranges.some((range) => networks.some((network) => overlap(range, network)))
}

/** Checked here, because the API does not validate the node's own writes. Each object follows those that it refers to. */
function manifestsOf(request: NewPeer): Manifest[] {
  const { name, password, bfd, nodeLabels } = request
  const metadata = { name, namespace, labels: { [peerLabel]: name } }
  const annotated = (key: string, networks?: string[]) => ({
    ...metadata,
    ...(networks && { annotations: { [key]: networks.join(',') } }),
  })
  const secretName = `bgp-${name}`
  const peer = {
    metadata: annotated(importAnnotation, request.importRoutes),
    spec: {
      myASN: request.asn,
      peerASN: request.peerAsn,
      peerAddress: request.address,
      passwordSecret: password === undefined ? undefined : { name: secretName },
      bfdProfile: bfd ? name : undefined,
      enableGracefulRestart: request.gracefulRestart,
      ebgpMultiHop: request.multihop,
      dualStackAddressFamily: request.dualStack,
      nodeSelectors: nodeLabels && [{ matchLabels: nodeLabels }],
    },
  }
  const advertisement = {
    metadata: annotated(podClientsAnnotation, request.podClients),
    spec: { peers: [name], ipAddressPools: request.pools, communities: request.communities },
  }
  readPeer(peer)
  readAdvertisement(advertisement)
  const manifests: Manifest[] = []
  if (bfd) manifests.push([profilesRef, { metadata, spec: fastBfd }])
  if (password !== undefined) {
    const data = { password: btoa(readPassword('password', password)) }
    manifests.push([secrets, { metadata: { ...metadata, name: secretName }, type: 'kubernetes.io/basic-auth', data }])
  }
  manifests.push([peersRef, peer], [bgpAdvertisementsRef, advertisement])
  // Drops the undefined fields, and gives each object its own metadata.
  return manifests.map(([ref, object]) => [ref, JSON.parse(JSON.stringify(object))])
}

export async function removePeer({ client }: AdminSources, name: string): Promise<{ name: string }> {
  const peer = (await listed(client, peersRef)).find((one) => nameOf(one) === name)
  if (!peer) throw new AdminRefusal(`no BGP peer is named ${quoted(name)}: skein bgp list shows them`)
  await client.resource(peersRef, namespaceOf(peer)).delete(name)
  await removeCompanions(client, name)
  return { name }
}

/** Deletes what was created with a peer, unless a remaining peer uses it. */
async function removeCompanions(client: Client, name: string): Promise<void> {
  const peers = await listed(client, peersRef)
  const remove = async <T extends KubernetesObject>(ref: ResourceRef<T>, isUsed: (object: T) => boolean) => {
    for (const object of await listed(client, ref))
      if (object.metadata?.labels?.[peerLabel] === name && !isUsed(object))
        await client.resource(ref, namespaceOf(object)).delete(nameOf(object))
  }
  await remove(bgpAdvertisementsRef, ({ spec }) =>
    peers.some((peer) => !spec?.peers?.length || spec.peers.includes(nameOf(peer))),
  )
  await remove(profilesRef, (profile) => peers.some(({ spec }) => spec?.bfdProfile === nameOf(profile)))
  await remove(secrets, (secret) => peers.some(({ spec }) => spec?.passwordSecret?.name === nameOf(secret)))
}

/** The objects in the administrators' namespaces. Empty if the CRD is missing. */
async function listed<T extends KubernetesObject>(client: Client, ref: ResourceRef<T>): Promise<T[]> {
  try {
    const lists = await Promise.all(poolNamespaces.map((one) => client.resource(ref, one).list()))
    return lists.flatMap(({ items }) => items)
  } catch (error) {
    if (isReason(error, 'NotFound')) return []
    throw error
  }
}
