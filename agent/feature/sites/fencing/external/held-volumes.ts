/** Reports the CSI volumes that wait for an unreachable server. Pure. */
import { verdictOf } from '../../../../../api/object/site.ts'
import { nodes, pods } from '../../../../../api/schema/generated/resources.ts'
import type { Node, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import { readiness } from '../../../../control/controller/node/lifecycle.ts'
import { nameOf, namespaceOf } from '../../../../control/object/meta.ts'
import { isFinished } from '../../../../control/object/pod.ts'
import type { OwnSiteLog } from '../../../../framework/state/site-logs.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { type GuardRecord, guardPrefix } from '../protocol/records.ts'
import { isBound, type View } from '../protocol/view.ts'
import { externalVolumesOf } from './volumes.ts'
import { csiVolumesHeld, outOfServiceTaint, stillOutOfService } from './warnings.ts'

export function heldVolumeWarnings(view: View, own: OwnSiteLog | undefined): Warning[] {
  return (view.list(nodes) as Node[]).flatMap((node) => {
    const name = nameOf(node)
    if (node.spec?.taints?.some(({ key }) => key === outOfServiceTaint))
      return readiness(node) === 'True' ? stillOutOfService(name) : []
    // The pods of a site that is cut off are probably running.
    if (readiness(node) !== 'Unknown' || verdictOf(node) === 'cut-off') return []
    const held = (view.list(pods) as Pod[]).filter(
      (pod) => pod.spec?.nodeName === name && !isFinished(pod) && externalVolumesOf(pod, view).length > 0,
    )
    if (held.length === 0) return []
    const pvcs = held
      .flatMap((pod) => externalVolumesOf(pod, view))
      .map(({ spec }) => `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`)
    const isAutomatic =
      own?.records.get<GuardRecord>(guardPrefix + name)?.value.resetsHost === true &&
      held.every((pod) => isBound(view, namespaceOf(pod), own.status.site))
    return csiVolumesHeld(name, [...new Set(pvcs)].sort(), isAutomatic)
  })
}
