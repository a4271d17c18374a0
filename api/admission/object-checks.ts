import type { Finding, ObjectCheck, ObjectExists } from '../object/object-check.ts'
import { invalid } from '../object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../resource/admission.ts'

const maxWarnings = 8

/**
 * Runs the checks that the rest of the process declares for its own objects. The process's own writes are not checked again, and
 * a deletion is never refused.
 */
export function objectChecks(checks: readonly ObjectCheck[]): AdmissionPlugin {
  const byResource = Map.groupBy(
    checks.flatMap((check) => check.resources.map(({ group, resource }) => ({ group, resource, check }))),
    ({ resource }) => resource,
  )
  return {
    name: 'ObjectChecks',
    validate(request) {
      const { definition, subresource, object, context } = request
      const candidates = byResource.get(definition.resource)
      if (candidates === undefined || object === undefined || subresource !== '' || context.isTrusted) return undefined
      const matching = candidates.filter(({ group, check }) => group === definition.group && check.matches(object))
      if (matching.length === 0) return undefined
      return run(
        matching.map(({ check }) => check),
        request,
      )
    },
  }
}

async function run(checks: readonly ObjectCheck[], request: AdmissionRequest): Promise<void> {
  const { definition, object, context, view } = request
  const exists: ObjectExists = (resource, name) => view.get(resource, '', name) !== undefined
  const refused: Finding[] = []
  const tolerated: Finding[] = []
  for (const check of checks) {
    const findings = await check.inspect(object!, exists, view)
    const errors = new Set(await errorsToRefuse(findings.filter(isError), check, request, exists))
    for (const finding of findings) (errors.has(finding) ? refused : tolerated).push(finding)
  }
  for (const { field, message } of tolerated.slice(0, maxWarnings)) context.warn(`${field}: ${message}`)
  if (tolerated.length > maxWarnings) context.warn('more warnings are not shown')
  if (refused.length === 0) return
  const causes = refused.map(({ reason, message, field }) => ({ reason, message, field }))
  throw invalid(definition, object!.metadata.name ?? '', causes)
}

/**
 * A valid object must stay valid. An invalid one, stored by an earlier release, can be relabelled and corrected field by field, so
 * only errors in the fields that the write changes are refused.
 */
async function errorsToRefuse(
  errors: Finding[],
  check: ObjectCheck,
  { current, context, view }: AdmissionRequest,
  exists: ObjectExists,
): Promise<Finding[]> {
  // Staged writes are those of an undo or restore. They bring back what was stored before, and one refusal would stop them all.
  if (errors.length === 0 || context.isStaged) return []
  const wasInvalid =
    current !== undefined && check.matches(current) && (await check.inspect(current, exists, view)).some(isError)
  return wasInvalid ? errors.filter(({ isUnchanged }) => isUnchanged?.(current) === false) : errors
}

function isError({ severity }: Finding): boolean {
  return severity === 'error'
}
