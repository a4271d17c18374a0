import { valueAt } from '../../object/object.ts'
import { forbidden, qualifiedResource } from '../../object/status.ts'
import type { AdmissionPlugin } from '../../resource/admission.ts'
import { namespaces } from '../../schema/generated/resources.ts'
import type { PodSpec } from '../../schema/generated/types/core-v1.ts'
import { serverDeviceRefusal, serverDevicesOf } from '../../schema/server-devices.ts'
import { podSecurityConfiguration } from './configuration.ts'
import { podSpecs } from './pod-specs.ts'
import { policyOf, privilegedPolicy } from './policy.ts'

/** Refuses pods that ask for a server's camera, scanner or port where they may not, and warns who writes their template. */
export const serverDevices: AdmissionPlugin = {
  name: 'ServerDevices',
  validate({ operation, definition, subresource, object, namespace, name, view, context }) {
    if (operation === 'DELETE' || subresource !== '') return
    const resource = qualifiedResource(definition)
    const path = podSpecs[resource]
    const spec = path && (valueAt(object, path) as PodSpec | undefined)
    const [device] = spec ? serverDevicesOf(spec) : []
    if (device === undefined) return
    const { defaults, exemptions } = podSecurityConfiguration.in(view)
    const labels = view.get(namespaces, '', namespace)?.object.metadata.labels
    const level = policyOf(labels, exemptions.namespaces.includes(namespace) ? privilegedPolicy : defaults).enforce
      .level
    const refusal = serverDeviceRefusal(namespace, labels, level === 'privileged')
    if (refusal === undefined) return
    if (resource !== 'pods') context.warn(`${device}: ${refusal}`)
    else if (operation === 'CREATE') throw forbidden(definition, name, `${device}: ${refusal}`)
  },
}
