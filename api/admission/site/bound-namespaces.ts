import {
  bindingLabels,
  boundSiteLabel,
  boundSiteOf,
  declinesProtection,
  protectLabel,
  siteLabel,
  siteOf,
} from '../../object/site.ts'
import { forbidden } from '../../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../resource/admission.ts'
import { namespaces, nodes } from '../../schema/generated/resources.ts'
import type { Pod } from '../../schema/generated/types/core-v1.ts'
import { confinedToSite } from '../../schema/site-pod.ts'
import { mirror } from '../../schema/validation/pod/annotations.ts'
import { writtenPod } from '../created-pod.ts'

/** Marks the namespaces that are bound to a site, and keeps their pods there. The feature `sites` decides whether a binding is allowed. */
export const boundNamespaces: AdmissionPlugin = {
  name: 'BoundNamespaces',
  mutate(request) {
    const { definition, current } = request
    if (definition.group === '' && definition.resource === 'namespaces') {
      keepThroughReplace(request)
      return markBinding(request)
    }
    const pod = writtenPod(request)
    const site = pod && siteFor(pod, request)
    if (!pod?.spec || site === undefined) return
    // An apply leaves out what admission added. The selector of a pod from before the binding cannot change.
    if (!current || (current as Pod).spec?.nodeSelector?.[siteLabel] === site) pod.spec = confinedToSite(pod.spec, site)
  },
  validate(request) {
    const { operation, definition, subresource, namespace, object, view } = request
    if (definition.group !== '' || definition.resource !== 'pods') return
    if (operation !== 'CREATE' && subresource !== 'binding') return
    const site = siteFor(object as Pod, request)
    if (site === undefined) return
    const { nodeName, nodeSelector } = (object as Pod).spec ?? {}
    const refusal = (why: string): Error =>
      forbidden(definition, object!.metadata.name ?? '', `namespace ${namespace} is bound to site ${site}, ${why}`)
    if (operation === 'CREATE' && nodeSelector?.[siteLabel] !== site)
      throw refusal(`but the pod selects another site: remove ${siteLabel} from its nodeSelector`)
    if (nodeName && siteOf(view.get(nodes, '', nodeName)?.object) !== site)
      throw refusal(`which has no node ${nodeName}: choose a node of that site`)
  },
}

function siteFor(pod: Pod, { namespace, view }: AdmissionRequest): string | undefined {
  // A mirror pod only shows a static pod, which runs whether or not the API accepts it.
  if (pod.metadata?.annotations?.[mirror] !== undefined) return undefined
  return boundSiteOf(view.get(namespaces, '', namespace)?.object)
}

/** `kubectl replace` drops both labels without naming either. A request that means to end the protection removes only the site label. */
function keepThroughReplace({ object, current, context }: AdmissionRequest): void {
  const site = boundSiteOf(current)
  if (!object || site === undefined || context.isTrusted || context.isStaged || declinesProtection(object)) return
  const { labels = {} } = object.metadata
  if (siteLabel in labels || boundSiteLabel in labels) return
  object.metadata.labels = { ...labels, ...bindingLabels(site) }
  context.warn(`the namespace stays protected in site ${site}: to end that, label it ${protectLabel}=false`)
}

function markBinding({ object, current, context }: AdmissionRequest): void {
  if (!object?.metadata.labels) return
  const site = siteOf(object)
  // An undo brings a namespace back as it was, bound or not.
  const isSetNow = site !== siteOf(current) && !context.isStaged
  const isBound = site !== undefined && (isSetNow || site === boundSiteOf(current) || site === boundSiteOf(object))
  const { [boundSiteLabel]: _, ...labels } = object.metadata.labels
  object.metadata.labels = isBound ? { ...labels, [boundSiteLabel]: site } : labels
}
