/** Volumes, claims, and what the group storage.k8s.io has. Upstream: pkg/api/persistentvolume, pkg/api/storage. */
import { isEqualJson, type JsonObject } from '../../object/json-value.ts'
import type * as core from '../generated/types/core-v1.ts'
import type { CSIDriver, CSIStorageCapacity, StorageClass } from '../generated/types/storage-v1.ts'
import { warnOfLabel, warnOfNodeTerm } from './node-label.ts'
import { removedSources, warnOfPvcSize } from './volume.ts'
import type { Warn } from './warn.ts'

const classAnnotation = 'volume.beta.kubernetes.io/storage-class'

export function warnOfPvc({ metadata, spec }: core.PersistentVolumeClaim, warn: Warn): void {
  if (metadata?.annotations?.[classAnnotation] !== undefined) {
    warn(`metadata.annotations[${classAnnotation}]: deprecated since v1.8; use "storageClassName" attribute instead`)
  }
  if (spec) warnOfPvcSize(spec, 'spec', warn)
}

export function warnOfVolume({ metadata, spec }: core.PersistentVolume, warn: Warn): void {
  const annotations = {
    [classAnnotation]: 'deprecated since v1.8; use "storageClassName" attribute instead',
    'volume.beta.kubernetes.io/mount-options': 'deprecated since v1.31; use "mountOptions" attribute instead',
  }
  for (const [key, why] of Object.entries(annotations)) {
    if (metadata?.annotations?.[key] !== undefined) warn(`metadata.annotations[${key}]: ${why}`)
  }
  if (spec?.persistentVolumeReclaimPolicy === 'Recycle') {
    const advice = 'Instead, the recommended approach is to use dynamic provisioning.'
    warn(`spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. ${advice}`)
  }
  for (const [i, term] of (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).entries()) {
    warnOfNodeTerm(term, `spec.nodeAffinity.required.nodeSelectorTerms[${i}]`, false, warn)
  }
  for (const [name, why] of Object.entries(removedSources)) {
    if ((spec as JsonObject | undefined)?.[name] !== undefined) warn(`spec.${name}: ${why}`)
  }
}

export function warnOfClass({ allowedTopologies = [] }: StorageClass, warn: Warn): void {
  for (const [i, { matchLabelExpressions = [] }] of allowedTopologies.entries()) {
    for (const [j, { key }] of matchLabelExpressions.entries()) {
      warnOfLabel(key, `allowedTopologies[${i}].matchLabelExpressions[${j}].key: `, warn)
    }
  }
}

export function warnOfCapacity({ nodeTopology }: CSIStorageCapacity, warn: Warn): void {
  for (const [i, { key }] of (nodeTopology?.matchExpressions ?? []).entries()) {
    warnOfLabel(key, `nodeTopology.matchExpressions[${i}].key: ${key} is `, warn)
  }
  for (const key of Object.keys(nodeTopology?.matchLabels ?? {})) {
    warnOfLabel(key, `nodeTopology.matchLabels.${key}: `, warn)
  }
}

export function warnOfDriver({ spec }: CSIDriver, warn: Warn, current: CSIDriver | undefined): void {
  const { tokenRequests = [], serviceAccountTokenInSecrets } = spec ?? {}
  if (tokenRequests.length === 0 || serviceAccountTokenInSecrets !== undefined) return
  if (current && isEqualJson(tokenRequests, current.spec?.tokenRequests ?? [])) return
  const advice =
    'if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes'
  warn(`spec.serviceAccountTokenInSecrets is unset; ${advice}`)
}
