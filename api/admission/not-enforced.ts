import type { ApiObject } from '../object/object.ts'
import { qualifiedResource } from '../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { csidrivers, ingressclasses } from '../schema/generated/resources.ts'
import { ignoredFields } from './ignored-fields.ts'

/** Provisioners that need nobody beside Skein: folders on the nodes, and volumes that somebody makes by hand. */
const knownProvisioners: unknown[] = ['skein/local-path', 'kubernetes.io/no-provisioner']

/** Kinds that work but for some of what they can say: what to tell of this object. */
const partly: Record<string, ((object: ApiObject, view: ClusterView) => string | undefined) | undefined> = {
  'storageclasses.storage.k8s.io': ({ provisioner }, view) =>
    knownProvisioners.includes(provisioner) || view.get(csidrivers, '', String(provisioner))
      ? undefined
      : `Skein makes no volumes for the provisioner ${provisioner}: claims of this class wait for one that runs in the cluster`,
}

/** Charts name the class of a controller that may not be installed. The class `skein` is made when it is first needed. */
function warnOfIngress({ object, view, context }: AdmissionRequest): void {
  const name = object?.spec?.ingressClassName ?? object?.metadata.annotations?.['kubernetes.io/ingress.class']
  const classes = view.list(ingressclasses)
  if (!name) {
    if (classes.every(({ spec }) => spec?.controller === 'skein.local/proxy')) return
    context.warn(
      'another ingress controller is installed and no IngressClass is the default: name one in ingressClassName',
    )
  } else if (name !== 'skein' && !classes.some(({ metadata }) => metadata.name === name)) {
    context.warn(
      `there is no IngressClass ${JSON.stringify(name)}: to have Skein serve this Ingress, name the class skein, or make that one with the controller skein.local/proxy`,
    )
  }
}

/** Says so in a Warning when such an object is created: silence would be a lie. */
export const notEnforced: AdmissionPlugin = {
  name: 'NotEnforced',
  validate(request) {
    const { operation, definition, subresource, object, context } = request
    if (subresource !== '') return
    for (const message of operation === 'DELETE' ? [] : ignoredFields(request)) context.warn(message)
    if (operation !== 'CREATE') return
    if (definition.resource === 'ingresses') warnOfIngress(request)
    const resource = qualifiedResource(definition)
    const message = partly[resource]?.(object!, request.view)
    if (message) context.warn(message)
  },
}
