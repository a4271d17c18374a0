/**
 * Checks beyond the schema, with upstream's texts: which values are required, which supported, what may change. Kinds
 * without rules of their own are checked by their schema and their metadata alone.
 */
import { isEqualJson, type JsonObject } from '../../object/json-value.ts'
import type { FieldCause } from '../../object/status.ts'
import type { ObjectMeta } from '../generated/types/meta-v1.ts'
import { rules } from './kinds.ts'
import { validatePod } from './pod/pod.ts'
import { unresizable, validateResizeUpdate } from './pod/pod-resize.ts'
import { validateEphemeralUpdate } from './pod/pod-update.ts'
import { FieldErrors, newCauses } from './rule/field-error.ts'
import { dnsSubdomain } from './rule/format.ts'
import { validateFinalizerOwners, validateMetadata, validateMetadataUpdate } from './rule/metadata.ts'
import type { Rules } from './rule/rules.ts'

/** Whose finalizers need no domain. */
const withOtherFinalizers = new Set([
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'admissionregistration.k8s.io',
  'coordination.k8s.io',
  'node.k8s.io',
  'policy',
])

/** Validation stops here: a list of a million empty items has millions of errors. */
const maxErrors = 2000

interface Kind {
  group: string
  version: string
  kind: string
}

function rulesOf({ group, version, kind }: Kind): Rules {
  return rules[`${group}/${version}/${kind}`] ?? rules[`${group}/${kind}`] ?? {}
}

/**
 * Of a conformed and defaulted object that is to be created or replaced; `namespaced` says of the resource. With
 * `current`, an object that an older build took in can still be scaled, labelled and finished.
 */
export function validateObject(
  object: JsonObject,
  kind: Kind,
  namespaced: boolean,
  current?: JsonObject,
): FieldCause[] {
  const own = rulesOf(kind)
  const causesOf = (one: JsonObject, maxCauses: number) =>
    FieldErrors.collect(maxCauses, (errors) => {
      validateMetadata((one.metadata ?? {}) as ObjectMeta, namespaced, own.name ?? dnsSubdomain, errors)
      if (!own.anyFinalizer && !withOtherFinalizers.has(kind.group))
        validateFinalizerOwners((one.metadata ?? {}) as ObjectMeta, errors)
      own.validate?.(one as never, errors)
      if (!current) own.create?.(one as never, errors)
    })
  const causes = causesOf(object, maxErrors)
  if (!current || causes.length === 0) return causes
  if (own.route && !isEqualJson(own.route(object as never), own.route(current as never))) return causes
  const before = causesOf(current, Number.POSITIVE_INFINITY)
  // The errors that it was stored with must not use up the limit.
  return newCauses(causes.length > maxErrors ? causesOf(object, before.length + maxErrors) : causes, () => before)
}

/** What an update may not change; the new object must be validated as well. */
export function validateObjectUpdate(object: JsonObject, current: JsonObject, kind: Kind): FieldCause[] {
  const errors = new FieldErrors()
  validateMetadataUpdate((object.metadata ?? {}) as ObjectMeta, (current.metadata ?? {}) as ObjectMeta, errors)
  rulesOf(kind).update?.(object as never, current as never, errors)
  return errors.causes
}

/** Of a write of the status alone: what was wrong with it before stays. */
export function validateObjectStatus(object: JsonObject, current: JsonObject, kind: Kind): FieldCause[] {
  const rule = rulesOf(kind).status
  if (!rule) return []
  const causesOf = (one: JsonObject) => {
    const errors = new FieldErrors()
    rule(one as never, errors)
    return errors.causes
  }
  return newCauses(causesOf(object), () => causesOf(current))
}

/** For the `ephemeralcontainers` subresource of pods. */
export function validateEphemeralContainers(pod: JsonObject, current: JsonObject): FieldCause[] {
  return validatePodAnd(pod, current, (errors) => validateEphemeralUpdate(pod as never, current as never, errors))
}

/** For the `resize` subresource of pods; `qosClass` is the pod's as it would be. */
export function validatePodResize(pod: JsonObject, current: JsonObject, qosClass: string): FieldCause[] {
  const why = unresizable(current as never)
  if (why !== undefined) return [{ reason: 'FieldValueForbidden', message: `Forbidden: ${why}`, field: '' }]
  return validatePodAnd(pod, current, (errors) => {
    validateResizeUpdate(pod as never, current as never, qosClass, errors)
  })
}

/** What an older build took in stays. */
function validatePodAnd(pod: JsonObject, current: JsonObject, update: (errors: FieldErrors) => void): FieldCause[] {
  const ofPod = (one: JsonObject) => {
    const errors = new FieldErrors()
    validatePod(one as never, errors)
    return errors.causes
  }
  const errors = new FieldErrors()
  update(errors)
  return [...newCauses(ofPod(pod), () => ofPod(current)), ...errors.causes]
}
