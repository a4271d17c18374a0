/** The input and output of the pure functions in this folder, which explain an object's present state. */
import type { ServerStatus } from '../../../../../../api/object/health/server-state.ts'
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../../../api/object/resource-ref.ts'
import type { VolumeState } from '../../../../../../api/object/volume-kind.ts'
import type { PersistentVolumeClaim, Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { NodeStatus } from '../../../../../framework/status.ts'
import type { AddressState } from '../../../../network/addresses/index.ts'
import type { Objects } from '../../../../operations/alerts/index.ts'
import type { Incident } from '../../../../operations/cluster-health/index.ts'
import type { VolumeSummary } from '../../../volumes/index.ts'
import type { Setting } from './problem.ts'

export interface ObjectFacts extends Omit<Objects, 'fullness'> {
  /** Directly or through other objects. */
  isControlledBy(object: KubernetesObject, owner: KubernetesObject): boolean
  volumeOf(
    claim: PersistentVolumeClaim,
  ): { name: string; primary: string; replicated?: VolumeState; isShared?: boolean } | undefined
  /** Not filtered by permissions. */
  server(name: string): ServerStatus
}

/** Each of these sends requests to other nodes, so call them only if the explanation depends on the result. */
export interface Facts extends ObjectFacts, Pick<Objects, 'fullness'> {
  /** Not filtered by permissions. Undefined if the node was not asked. */
  report(node: string): Pick<NodeStatus, 'pulls' | 'fencing' | 'quorum' | 'warnings'> | 'silent' | undefined
  volumeSummary(primary: string, name: string): VolumeSummary | undefined
  /** Empty without the permission for `skein health`. */
  incidents(): Incident[]
  /** Not filtered by permissions. */
  addresses(): AddressState[]
}

export interface Finding {
  /** A sentence without its full stop. */
  text: string
  isHealthy?: boolean
  causes?: Finding[]
  /** Facts that are not causes. Only those of the requested object are shown. */
  notes?: Finding[]
  /** It must lose no data. The action of a cause takes precedence. */
  action?: string
  /** The history adds the setting's value, and who set it. */
  setting?: Setting & { pod: Pod }
  /** The history adds who deleted this object. */
  missing?: { ref: ResourceRef; name: string }
}
