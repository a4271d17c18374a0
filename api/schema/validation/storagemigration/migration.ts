/** Upstream: pkg/apis/storagemigration/validation. */
import type { StorageVersionMigration } from '../../generated/types/storagemigration-v1.ts'
import { validateConditions } from '../rule/condition.ts'
import type { FieldErrors } from '../rule/field-error.ts'
import { dns1035Label, dnsSubdomain } from '../rule/format.ts'

export function validateMigration({ spec }: StorageVersionMigration, errors: FieldErrors): void {
  const { group = '', resource = '' } = spec?.resource ?? {}
  const refuse = (path: string, value: string, wrong: string[]) => {
    if (wrong.length > 0) errors.invalid(path, value, wrong.join(','))
  }
  if (resource === '') errors.required('spec.resource.resource', 'resource is required to be set')
  else refuse('spec.resource.resource', resource, dns1035Label(resource))
  if (group !== '') refuse('spec.resource.group', group, dnsSubdomain(group))
}

export function isMigration(type: 'Running' | 'Succeeded' | 'Failed', { status }: StorageVersionMigration): boolean {
  return status?.conditions?.some((one) => one.type === type && one.status === 'True') ?? false
}

/** What has ended stays so. */
export function validateMigrationStatus(
  migration: StorageVersionMigration,
  current: StorageVersionMigration,
  errors: FieldErrors,
): void {
  const { conditions, resourceVersion = '' } = migration.status ?? {}
  if (!/^([1-9]\d*)?$/.test(resourceVersion)) {
    errors.invalid('status.resourceVersion', resourceVersion, `resource version is not well formed: ${resourceVersion}`)
  }
  validateConditions(conditions, 'status.conditions', errors)
  if (current.status?.resourceVersion && current.status.resourceVersion !== resourceVersion) {
    errors.invalid('status.resourceVersion', resourceVersion, 'field is immutable')
  }
  const refuse = (why: string) => errors.invalid('status.conditions', conditions ?? null, why)
  if (isMigration('Succeeded', migration) && isMigration('Failed', migration)) {
    refuse('Both success and failed conditions cannot be true at the same time')
  }
  const ends = [
    ['Succeeded', 'Success'],
    ['Failed', 'Failed'],
  ] as const
  for (const [type, word] of ends) {
    if (isMigration(type, current) && !isMigration(type, migration)) {
      refuse(`${word} condition cannot be set to false once it is true`)
    }
  }
}
