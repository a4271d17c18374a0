import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { ValidationError } from '../model/checks.ts'
import { gatewayGroup, type Reference, referencegrants } from '../model/gateway-kinds.ts'
import type { Objects } from '../model/plan-input.ts'

/**
 * `namespace/name` of the referenced Service or Secret. Refuses a reference to another namespace unless a
 * ReferenceGrant there allows it, and does not reveal whether the object exists.
 */
export function grantedKey(
  objects: Objects,
  from: KubernetesObject,
  to: Reference,
  kind: 'Service' | 'Secret',
): string {
  if (to.group || (to.kind ?? kind) !== kind) {
    const given = [to.kind, to.group].filter(Boolean).join('.')
    throw new ValidationError(
      `${to.name} is a ${given}: name a ${kind}`,
      kind === 'Secret' ? 'InvalidCertificateRef' : 'InvalidKind',
    )
  }
  const own = from.metadata!.namespace!
  const namespace = to.namespace || own
  const key = `${namespace}/${to.name}`
  if (namespace === own) return key
  const isGranted = objects
    .list(referencegrants, namespace)
    .some(
      ({ spec }) =>
        spec?.from.some((one) => one.group === gatewayGroup && one.kind === from.kind && one.namespace === own) &&
        spec.to.some((one) => one.group === '' && one.kind === kind && (one.name ?? to.name) === to.name),
    )
  if (isGranted) return key
  throw new ValidationError(
    `the ${kind} ${key} is in another namespace: a ReferenceGrant there must allow references from ${from.kind}s of ${own}`,
    'RefNotPermitted',
  )
}
