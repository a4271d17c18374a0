import type { FieldErrors } from '../rule/field-error.ts'

/** A validation error that is reported only once it is known which of several schemas applies. */
export interface SchemaError {
  /** From the value that is looked at: `spec.items[0].name`, or empty. */
  at: string
  report(errors: FieldErrors, path: string): void
}

export const invalid = (at: string, value: unknown, detail: string): SchemaError => ({
  at,
  report: (errors, path) => errors.invalid(path, value ?? '', detail),
})
