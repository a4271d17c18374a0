import type { Client } from '../../../../../api/client/client.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { boundSiteOf, siteLabel } from '../../../../../api/object/site.ts'
import { namespaces, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { byDefaultAnnotation, type LocalVolume } from '../shared/volume.ts'
import { announcedStores } from './store/announcement.ts'

export interface DefaultSelection {
  of(volume: LocalVolume): Pick<LocalVolume, 'isOnByDefault' | 'predatesDestination'>
  stop(): void
}

/** The replicated volumes of namespaces that are or were bound, while the cluster has a backup destination. */
export function watchDefaultSelection(
  client: Client,
  clock: Clock,
  log: Logger,
  changed: () => void,
): DefaultSelection {
  const bound = createInformer(client, namespaces, { labelSelector: siteLabel, log })
  const servers = createInformer(client, nodes, { log })
  const hasDestination = (node: Node): boolean => announcedStores(node).length > 0
  let addedMs = 0
  bound.addHandler({ added: changed, updated: changed, deleted: changed })
  servers.addHandler({
    added: changed,
    deleted: changed,
    updated(previous, node) {
      if (hasDestination(previous) === hasDestination(node)) return
      if (hasDestination(node)) addedMs = clock.nowMs()
      changed()
    },
  })
  return {
    of({ replicated, namespace, createdMs, object }) {
      const wasSelected = object.metadata?.annotations?.[byDefaultAnnotation] === 'true'
      const isSelected = wasSelected || Boolean(replicated && boundSiteOf(bound.get(namespace)))
      const isOnByDefault = isSelected && servers.list().some(hasDestination)
      return { isOnByDefault, predatesDestination: isOnByDefault && createdMs < addedMs }
    },
    stop() {
      bound.stop()
      servers.stop()
    },
  }
}
