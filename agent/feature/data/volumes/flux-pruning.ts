import type { ApiObject } from '../../../../api/object/object.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'

const fluxLabel = 'kustomize.toolkit.fluxcd.io/name'
/** Flux reads it from the stored object, as a label or an annotation. Any value but `disabled` allows pruning. */
const pruneMark = 'kustomize.toolkit.fluxcd.io/prune'

export function isPrunedByDefault(object: ApiObject | undefined): boolean {
  const { labels = {}, annotations = {} } = object?.metadata ?? {}
  return fluxLabel in labels && !(pruneMark in labels || pruneMark in annotations)
}

/** Keeps namespaces and PVCs when they are removed from Flux's repository, unless they say otherwise. */
const fluxPruning: AdmissionPlugin = {
  name: 'ProtectedDataPruning',
  mutate({ definition: { group, resource }, subresource, object }) {
    if (group !== '' || (resource !== 'namespaces' && resource !== 'persistentvolumeclaims')) return
    if (!object || subresource !== '' || !isPrunedByDefault(object)) return
    object.metadata.annotations = { ...object.metadata.annotations, [pruneMark]: 'disabled' }
  },
}

export const admissionPlugins = (): AdmissionPlugin[] => [fluxPruning]
