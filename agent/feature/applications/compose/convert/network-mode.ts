/** `network_mode: service:NAME` and `container:NAME`. */
import type { ObjectMeta } from '../../../../../api/schema/generated/types/meta-v1.ts'
import { sharesNetworkLabel, usesNetworkAnnotation } from '../../../../worker/container-config/shared-network.ts'
import { Mapping, type Tree } from '../file/tree.ts'
import type { ServiceContext } from './context.ts'
import { objectName } from './names.ts'
import type { Setting } from './setting.ts'

/** Does not mark the key as read, because the service may be inactive. */
function textAt(service: Tree | undefined, key: string): string | undefined {
  const value = service instanceof Mapping ? service.get(key) : undefined
  return typeof value === 'string' ? value : undefined
}

/** The key of the service that this service's `network_mode` names. */
export function networkPeerOf(service: Setting, root: Setting): string | undefined {
  const [, kind, name] = /^(service|container):(.+)$/.exec(textAt(service.tree, 'network_mode') ?? '') ?? []
  if (kind !== 'container') return name
  return root
    .get('services')
    .entries()
    .find(([, { tree }]) => textAt(tree, 'container_name') === name)?.[0]
}

/** The service at the end of a chain of `network_mode`. Cycles were refused before, with those of `depends_on`. */
export function ownerOf(service: Setting, root: Setting): { key: string; mode: string | undefined } | undefined {
  const key = networkPeerOf(service, root)
  if (key === undefined) return undefined
  const peer = root.get('services').get(key)
  return ownerOf(peer, root) ?? { key, mode: textAt(peer.tree, 'network_mode') }
}

/** The mode of the service's own pod. A pod that uses another's network has the mode `none`. */
export function networkModeOf({ service, root }: ServiceContext): 'bridge' | 'host' | 'none' {
  const setting = service.get('network_mode')
  const mode = setting.text() ?? 'bridge'
  if (mode === 'bridge' || mode === 'default') return 'bridge'
  if (mode === 'host' || mode === 'none') return mode
  const owner = ownerOf(service, root)
  // Such a service often sends its traffic through a VPN container, so it must not get a direct route instead.
  if (owner === undefined)
    setting.unsupported('only a service of this project can share its network, so this one gets no network')
  else if (owner.mode === 'host') return 'host'
  else if (service.get('ports').items().length > 0)
    service.get('ports').fail(`the service uses the network of ${owner.key}; publish the ports there`)
  return 'none'
}

/** What tells the node that a pod offers its network or uses another's. `active` are the services that start. */
export function networkSharingOf({ service, root, name }: ServiceContext, active: Setting[]): ObjectMeta {
  const sharedBy = (user: Setting) => {
    const owner = ownerOf(user, root)
    return owner && owner.mode !== 'host' ? objectName(owner.key) : undefined
  }
  const used = sharedBy(service)
  if (used !== undefined) return { annotations: { [usesNetworkAnnotation]: used } }
  return active.some((user) => sharedBy(user) === name) ? { labels: { [sharesNetworkLabel]: name } } : {}
}
