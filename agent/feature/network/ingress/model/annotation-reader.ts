import type { KubernetesObject } from '../../../../../api/object/object.ts'
import { isForIngressController } from '../../../../../api/schema/warning/ingress-access.ts'
import { attempt, checkedNumber, quoted, ValidationError } from './checks.ts'

export const nginx = 'nginx.ingress.kubernetes.io/'
export const traefik = 'traefik.ingress.kubernetes.io/'

/** Reads an object's annotations, and records which ones were invalid and which were never read. */
export class AnnotationReader {
  readonly #unread: Map<string, string>
  readonly #defaults: Readonly<Record<string, string>>
  /** The error of each invalid annotation, by key. */
  readonly bad = new Map<string, ValidationError>()

  /** @param defaults the values of absent annotations */
  constructor({ metadata }: KubernetesObject, defaults: Readonly<Record<string, string>> = {}) {
    this.#unread = new Map(Object.entries(metadata?.annotations ?? {}).filter(([key]) => isForIngressController(key)))
    this.#defaults = defaults
  }

  /** Call it once for each key. Returns undefined if the annotation is absent or empty, or if `parse` refuses it. */
  read<T>(key: string, parse: (text: string) => T): T | undefined {
    const text = this.peek(key)
    this.#unread.delete(key)
    if (!text) return undefined
    const value = attempt(() => parse(text))
    if (!(value instanceof ValidationError)) return value
    this.bad.set(key, value)
    return undefined
  }

  /** The text of an annotation that has not been read yet. Charts often render empty values, which count as absent. */
  peek(key: string): string | undefined {
    return this.#unread.get(key)?.trim() || this.#defaults[key]?.trim() || undefined
  }

  get unread(): string[] {
    return [...this.#unread.keys()].sort()
  }

  get remarks(): ValidationError[] {
    const remarks = [...this.bad].map(
      ([key, why]) => new ValidationError(`the annotation ${key} is not usable: ${why.message}`, 'BadAnnotation'),
    )
    const { unread } = this
    if (unread.length === 0) return remarks
    const more = unread.length > 12 ? ` and ${unread.length - 12} more` : ''
    return [
      ...remarks,
      new ValidationError(
        `these annotations are ignored: ${unread.slice(0, 12).join(', ')}${more}`,
        'IgnoredAnnotations',
      ),
    ]
  }
}

export function oneOf<const T extends string>(...words: T[]): (text: string) => T {
  return (text) => {
    const word = words.find((word) => word.toLowerCase() === text.toLowerCase())
    if (word === undefined) throw new ValidationError(`${quoted(text)} is not one of ${words.join(', ')}`)
    return word
  }
}

export const flag = (text: string): boolean =>
  ['true', '1', 't'].includes(oneOf('true', 'false', '1', '0', 't', 'f')(text))

export const count = (text: string): number => checkedNumber(/^\d+$/.test(text) ? Number(text) : -1, 0, 2 ** 31)

export const list = (text: string): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter(Boolean)

export const sameSite = oneOf('None', 'Lax', 'Strict')
