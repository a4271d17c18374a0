import type { Client } from '../../../../../api/client/client.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { boundSiteOf, siteLabel } from '../../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import type { LocalVolume } from '../shared/volume.ts'
import { announcedStores } from './store/announcement.ts'

export interface DefaultSelection {
  has(volume: LocalVolume): boolean
  stop(): void
}

/** The replicated volumes of bound namespaces, while the cluster has a backup destination. */
export function watchDefaultSelection(client: Client, log: Logger, changed: () => void): DefaultSelection {
  const bound = createInformer(client, namespaces, { labelSelector: siteLabel, log })
  const servers = createInformer(client, nodes, { log })
  const hasDestination = (node: Node): boolean => announcedStores(node).length > 0
  bound.addHandler({ added: changed, updated: changed, deleted: changed })
  servers.addHandler({
    added: changed,
    deleted: changed,
    updated(previous, node) {
      if (hasDestination(previous) !== hasDestination(node)) changed()
    },
  })
  return {
    has: ({ replicated, namespace }) =>
      Boolean(replicated && boundSiteOf(bound.get(namespace))) && servers.list().some(hasDestination),
    stop() {
      bound.stop()
      servers.stop()
    },
  }
}
