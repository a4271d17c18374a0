import { rancherProvisioner } from '../object/local-path.ts'
import type { ApiObject } from '../object/object.ts'
import { qualifiedResource } from '../object/status.ts'
import { volumeDriver } from '../object/volume-kind.ts'
import type { AdmissionPlugin } from '../resource/admission.ts'
import type { ClusterView } from '../resource/definition.ts'
import { csidrivers } from '../schema/generated/resources.ts'
import { ignoredFields } from './ignored-fields.ts'
import { warnOfIngress } from './ingress-warnings.ts'

/** Provisioners that need nobody beside Skein: its own classes, and volumes that somebody makes by hand. */
const knownProvisioners: unknown[] = ['skein/local-path', volumeDriver, 'kubernetes.io/no-provisioner']

function ofStorageClass(
  { provisioner, volumeBindingMode, parameters }: ApiObject,
  view: ClusterView,
): string | undefined {
  if (provisioner === rancherProvisioner) {
    const unless = "unless the cluster runs Rancher's provisioner"
    if (volumeBindingMode !== 'WaitForFirstConsumer')
      return `PVCs of this class stay pending ${unless}: set volumeBindingMode to WaitForFirstConsumer`
    if (Object.hasOwn(parameters ?? {}, 'nodePath')) return undefined
    return `the ConfigMap local-path-config is ignored ${unless}: to keep volumes outside Skein's data directory, set the parameter nodePath`
  }
  if (knownProvisioners.includes(provisioner) || view.get(csidrivers, '', String(provisioner))) return undefined
  return `Skein does not include the provisioner ${provisioner}: PVCs of this class stay pending until it runs in the cluster`
}

/** Kinds that work but for some of what they can say: what to tell of this object. */
const partly: Record<string, ((object: ApiObject, view: ClusterView) => string | undefined) | undefined> = {
  'storageclasses.storage.k8s.io': ofStorageClass,
}

/** Says so in a Warning when such an object is created: silence would be a lie. */
export const notEnforced: AdmissionPlugin = {
  name: 'NotEnforced',
  validate(request) {
    const { operation, definition, subresource, object, context } = request
    if (subresource !== '') return
    for (const message of operation === 'DELETE' ? [] : ignoredFields(request)) context.warn(message)
    const resource = qualifiedResource(definition)
    if (resource === 'ingresses.networking.k8s.io' && operation !== 'DELETE') warnOfIngress(request)
    if (operation !== 'CREATE') return
    const message = partly[resource]?.(object!, request.view)
    if (message) context.warn(message)
  },
}
