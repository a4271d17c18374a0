import { boundSiteOf } from '../../../../api/object/site.ts'
import type { AdmissionPlugin } from '../../../../api/resource/admission.ts'
import { namespaces } from '../../../../api/schema/generated/resources.ts'

const fluxLabel = 'kustomize.toolkit.fluxcd.io/name'
/** Flux reads it from the stored object, as a label or an annotation. Any value but `disabled` allows pruning. */
const pruneMark = 'kustomize.toolkit.fluxcd.io/prune'

/** Keeps a protected namespace and its PVCs when they are removed from Flux's repository, unless they say otherwise. */
const fluxPruning: AdmissionPlugin = {
  name: 'ProtectedDataPruning',
  mutate({ definition: { group, resource }, subresource, object, namespace, view }) {
    if (group !== '' || (resource !== 'namespaces' && resource !== 'persistentvolumeclaims')) return
    if (!object || subresource !== '') return
    const { labels = {}, annotations = {} } = object.metadata
    if (!(fluxLabel in labels) || pruneMark in labels || pruneMark in annotations) return
    const owner = resource === 'namespaces' ? object : view.get(namespaces, '', namespace)?.object
    if (boundSiteOf(owner) !== undefined) object.metadata.annotations = { ...annotations, [pruneMark]: 'disabled' }
  },
}

export const admissionPlugins = (): AdmissionPlugin[] => [fluxPruning]
