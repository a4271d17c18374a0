/**
 * Schemas for the JSON requests of admin calls. A schema checks a value at run time, and its TypeScript type follows from it.
 *
 * The command and the node can be of different releases, so objects are read leniently: unknown fields are dropped, and
 * `null` means the same as an absent field. Error messages name the field but never repeat its value, which can be a secret.
 */

/** Returns the checked value. Throws FieldError. `path` is the place in the request, such as `spec.objects[2]`. */
export type Field<Value> = (value: unknown, path: string) => Value

export type Fields = Readonly<Record<string, Field<unknown>>>

/** The object that these fields describe. */
export type ObjectOf<Shape extends Fields> = Flat<
  { -readonly [Key in Exclude<keyof Shape, OptionalKeys<Shape>>]: ReturnType<Shape[Key]> } & {
    -readonly [Key in OptionalKeys<Shape>]?: ReturnType<Shape[Key]>
  }
>

/** For `satisfies`, where the type is declared elsewhere: the compiler then reports a property that has no field. */
export type FieldsFor<Value> = { readonly [Key in keyof Required<Value>]: Field<Value[Key]> }

type OptionalKeys<Shape extends Fields> = {
  [Key in keyof Shape]: undefined extends ReturnType<Shape[Key]> ? Key : never
}[keyof Shape]

type Flat<Value> = { [Key in keyof Value]: Value[Key] }

export class FieldError extends Error {
  override readonly name = 'FieldError'
}

function mismatch(value: unknown, path: string, expected: string): FieldError {
  const subject = path === '' ? 'the request' : `the field ${path}`
  if (value === undefined || value === null) return new FieldError(`${subject} is required and must be ${expected}`)
  return new FieldError(`${subject} must be ${expected}`)
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

const pathTo = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

export const field = {
  string(value: unknown, path: string): string {
    if (typeof value !== 'string') throw mismatch(value, path, 'a string')
    return value
  },

  /** JSON has no NaN: a caller that sends NaN sends `null`, so callers check what they parse. */
  number(value: unknown, path: string): number {
    if (typeof value !== 'number') throw mismatch(value, path, 'a number')
    return value
  },

  boolean(value: unknown, path: string): boolean {
    if (typeof value !== 'boolean') throw mismatch(value, path, 'true or false')
    return value
  },

  /** Only for a top-level field with the name `data`. */
  bytes(value: unknown, path: string): Uint8Array {
    if (!(value instanceof Uint8Array)) throw mismatch(value, path, 'bytes')
    return value
  },

  optional<Value>(inner: Field<Value>): Field<Value | undefined> {
    return (value, path) => (value === undefined || value === null ? undefined : inner(value, path))
  },

  array<Item>(item: Field<Item>): Field<Item[]> {
    return (value, path) => {
      if (!Array.isArray(value)) throw mismatch(value, path, 'an array')
      return value.map((each, index) => item(each, `${path}[${index}]`))
    }
  },

  /** An object with arbitrary keys. */
  record<Item>(item: Field<Item>): Field<Record<string, Item>> {
    return (value, path) => {
      if (!isObject(value)) throw mismatch(value, path, 'an object')
      return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, item(each, pathTo(path, key))]))
    }
  },

  /** The result has no key for an absent field, so it can be spread over defaults. */
  object<Shape extends Fields>(shape: Shape): Field<ObjectOf<Shape>> {
    return (value, path) => {
      if (!isObject(value)) throw mismatch(value, path, 'an object')
      const entries = Object.entries(shape).map(([key, check]) => [key, check(value[key], pathTo(path, key))])
      return Object.fromEntries(entries.filter(([, checked]) => checked !== undefined))
    }
  },

  /** The first of two forms that fits. `expected` describes both, for the error message. */
  either<First, Second>(first: Field<First>, second: Field<Second>, expected: string): Field<First | Second> {
    return (value, path) => {
      for (const form of [first, second]) {
        try {
          return form(value, path)
        } catch (error) {
          if (!(error instanceof FieldError)) throw error
        }
      }
      throw mismatch(value, path, expected)
    }
  },
}
