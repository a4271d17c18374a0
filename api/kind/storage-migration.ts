import type { Strategy } from '../resource/definition.ts'
import { FieldErrors } from '../schema/validation/rule/field-error.ts'
import { validateMigrationStatus } from '../schema/validation/storagemigration/migration.ts'

/** Upstream: pkg/registry/storagemigration. */
export const storageMigrationStrategy: Strategy = {
  validateStatusUpdate(object, current) {
    const errors = new FieldErrors()
    validateMigrationStatus(object as never, current as never, errors)
    return errors.causes
  },
}
