/**
 * What works in a cluster of 0.6.0 only because its safeguards are off. Five of the thirteen safeguards can affect such objects. The
 * others act on a later command, or only keep data.
 *
 * None becomes an exception on the object: nodes of 0.6.0 would ignore it, and a tenant could copy it.
 */

import { boundSiteOf, siteOf } from '../../api/object/site.ts'
import { configmaps, namespaces, nodes, pods, secrets } from '../../api/schema/generated/resources.ts'
import type { ConfigMap, Node, Pod, Secret } from '../../api/schema/generated/types/core-v1.ts'
import { ConfigError } from '../config/setting.ts'
import { isDeleting, keyOf, nameOf, namespaceOf } from '../control/object/meta.ts'
import type { Registries } from '../feature/applications/registries/parse-registries.ts'
import { readSavedRegistries } from '../feature/applications/registries/saved-registries.ts'
import { parseRegistriesSecret, registriesSecret } from '../feature/applications/registries/settings.ts'
import { nodeSettingsName } from '../feature/operations/upgrade/node-settings/settings.ts'
import { externalVolumesOf } from '../feature/sites/fencing/external/volumes.ts'
import { decodeSecretData, settingsNamespace } from '../framework/settings.ts'
import { addressOf, contains, familyOfText, parseCidr } from '../network/address/address.ts'
import { hasHostRoute } from '../worker/runtime/add-ons.ts'
import type { MigratedCluster } from './migration.ts'
import { publishRefusals } from './safeguards-publications.ts'

export const findObjections = (cluster: MigratedCluster): string[] => [
  ...publishRefusals(cluster.view),
  ...loginsForAllHosts(cluster),
  ...unfilteredPods(cluster),
  ...podsThatResetServers(cluster),
  ...readersOfNodeAddresses(cluster),
]

const livePods = ({ view }: MigratedCluster): Pod[] =>
  (view.list(pods) as Pod[]).filter(
    (pod) => !isDeleting(pod) && pod.status?.phase !== 'Succeeded' && pod.status?.phase !== 'Failed',
  )

/** The files of other nodes are not in the cluster's state. */
function loginsForAllHosts({ view, directory, nodeName }: MigratedCluster): string[] {
  const secret = view.get(secrets, settingsNamespace, registriesSecret)?.object as Secret | undefined
  const sources = {
    [`the Secret ${settingsNamespace}/${registriesSecret}`]:
      secret?.type === 'Opaque' ? parseIfValid(secret) : undefined,
    [`registries.yaml on ${nodeName}`]: readSavedRegistries(directory.savedRegistries)?.registries,
  }
  return Object.entries(sources).flatMap(([source, registries]) =>
    registries?.configs.get('*')?.credentials
      ? `the login under "*" in ${source} will go only to hosts that mirrors lists: replace "*" with the names of your registries`
      : [],
  )
}

function parseIfValid({ data }: Secret): Registries | undefined {
  try {
    return parseRegistriesSecret(decodeSecretData(data))
  } catch (error) {
    if (error instanceof ConfigError) return undefined
    throw error
  }
}

/** Only this node's routes are known, but an add-on's CNI plugin usually runs on all nodes. */
function unfilteredPods(cluster: MigratedCluster): string[] {
  const unfiltered = livePods(cluster).filter(({ spec: { hostNetwork, nodeName = '' } = {}, status }) => {
    const range = (cluster.view.get(nodes, '', nodeName)?.object as Node | undefined)?.spec?.podCIDR
    const ip = status?.podIPs?.find((one) => familyOfText(one.ip) === 'IPv4')?.ip
    if (hostNetwork || status?.phase !== 'Running' || !ip || !range || familyOfText(range) !== 'IPv4') return false
    return !contains(parseCidr(range), addressOf(ip)) || (nodeName === cluster.nodeName && !hasHostRoute(ip))
  })
  return firstOfEach(unfiltered, (pod) => pod.spec!.nodeName!).map(
    (pod) =>
      `pods on ${pod.spec!.nodeName}, such as ${keyOf(pod)}, will start no containers, because their CNI plugin bypasses NetworkPolicies: chain it after the plugin ptp, with the Node's spec.podCIDR`,
  )
}

function podsThatResetServers(cluster: MigratedCluster): string[] {
  const { view } = cluster
  const guarded = livePods(cluster).filter(
    (pod) =>
      boundSiteOf(view.get(namespaces, '', namespaceOf(pod))?.object) !== undefined &&
      externalVolumesOf(pod, view).length > 0,
  )
  return firstOfEach(guarded, namespaceOf).map(
    (pod) =>
      `the CSI volumes of the protected namespace ${namespaceOf(pod)} will fail over, and the server of a pod such as ${nameOf(pod)} will reset itself when it is isolated: accept that, but not in a site with tieBreaker: router`,
  )
}

/** A Node without an ExternalIP gets its LAN address as one, unless the setting `host-ip` says otherwise. */
function readersOfNodeAddresses(cluster: MigratedCluster): string[] {
  const { view } = cluster
  const settings = view.get(configmaps, settingsNamespace, nodeSettingsName)?.object as ConfigMap | undefined
  const isChosen = Object.values(settings?.data ?? {}).some((lines) => /(^|\s)host-ip=/.test(lines))
  const all = view.list(nodes) as Node[]
  if (isChosen || all.every(({ status }) => status?.addresses?.some(({ type }) => type === 'ExternalIP'))) return []
  const hasSeveralSites = new Set(all.map(siteOf)).size > 1
  const effectOn = ({ spec }: Pod): string | undefined => {
    const runs = (image: RegExp): boolean => spec!.containers.some((one) => image.test(one.image ?? ''))
    if (runs(/(^|\/)external-dns([:@]|$)/)) return 'external-dns may publish'
    return hasSeveralSites && runs(/(^|\/)rook\/ceph([:@]|$)/) ? "Rook will give Ceph's new monitors" : undefined
  }
  return firstOfEach(livePods(cluster).filter(effectOn), effectOn).map(
    (pod) =>
      `${effectOn(pod)} the nodes' LAN addresses (pod ${keyOf(pod)}): keep the present addresses with skein node set --all host-ip=overlay, or choose host-ip=auto`,
  )
}

const firstOfEach = (all: Pod[], groupOf: (pod: Pod) => unknown): Pod[] =>
  [...Map.groupBy(all, groupOf).values()].map(([first]) => first!)
