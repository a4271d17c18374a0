/** Quantities and versions. Upstream: pkg/cel/library/quantity.go and semverlib.go of k8s.io/apiserver. */
import { parseQuantity } from '../../quantity.ts'
import { isInt } from '../value/number.ts'
import { CelError, Opaque, type Value } from '../value/value.ts'

const unit = 1_000_000_000n
const largest = 2n ** 63n - 1n

class Quantity extends Opaque {
  readonly type = 'kubernetes.Quantity'
  readonly nanos: bigint
  /** Written without a part of one: `1000m` is none, whatever it comes to. */
  readonly isWhole: boolean

  constructor(nanos: bigint, isWhole: boolean) {
    super()
    this.nanos = nanos
    this.isWhole = isWhole && nanos % unit === 0n && isInt(nanos / unit)
  }

  equals(other: Value): boolean {
    return other instanceof Quantity && other.nanos === this.nanos
  }

  compareTo({ nanos }: Quantity): bigint {
    return this.nanos < nanos ? -1n : this.nanos > nanos ? 1n : 0n
  }

  plus(other: Quantity | bigint, sign: bigint): Quantity {
    const [nanos, isWhole] = typeof other === 'bigint' ? [other * unit, true] : [other.nanos, other.isWhole]
    if (this.nanos === 0n) return new Quantity(nanos * sign, isWhole)
    return new Quantity(this.nanos + nanos * sign, this.isWhole && (isWhole || nanos === 0n))
  }
}

export function quantity(text: string): Value {
  const parsed = parseQuantity(text)
  if (!parsed) {
    return new CelError("quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
  }
  const suffix = text.replace(/^[-+.\d]+/, '')
  const dot = text.indexOf('.')
  const parts = dot < 0 ? 0 : text.length - suffix.length - dot - 1
  const digits = { k: 3, M: 6, G: 9, T: 12, P: 15, E: 18 }[suffix] ?? Number(/^[eE]([+-]?\d+)/.exec(suffix)?.[1] ?? 0)
  // Larger ones are taken for the largest.
  const isCapped = parsed.nanos / unit === largest && !text.includes(String(largest))
  const isWhole = !isCapped && !/^[num]$/.test(suffix) && parts <= (suffix.endsWith('i') ? 0 : digits)
  return new Quantity(parsed.nanos, isWhole)
}

class Version extends Opaque {
  readonly type = 'kubernetes.Semver'
  readonly numbers: bigint[]
  readonly before: string[]

  constructor(numbers: bigint[], before: string[]) {
    super()
    this.numbers = numbers
    this.before = before
  }

  equals(other: Value): boolean {
    return other instanceof Version && this.compareTo(other) === 0n
  }

  compareTo(other: Version): bigint {
    for (const [i, number] of this.numbers.entries()) {
      if (number !== other.numbers[i]) return number < other.numbers[i]! ? -1n : 1n
    }
    // What comes before a release has more to say than the release.
    if (this.before.length === 0 || other.before.length === 0) {
      return this.before.length === other.before.length ? 0n : this.before.length === 0 ? 1n : -1n
    }
    for (const [i, part] of this.before.entries()) {
      const order = i < other.before.length ? compareParts(part, other.before[i]!) : 1n
      if (order !== 0n) return order
    }
    return this.before.length < other.before.length ? -1n : 0n
  }
}

const isDigits = (text: string) => /^\d+$/.test(text)

/** Numbers come before words. */
function compareParts(a: string, b: string): bigint {
  if (a === b) return 0n
  if (isDigits(a) !== isDigits(b)) return isDigits(a) ? -1n : 1n
  const isLess = isDigits(a) ? BigInt(a) < BigInt(b) : a < b
  return isLess ? -1n : 1n
}

function parseVersion(text: string): Version | CelError {
  const fail = (why: string) => new CelError(why)
  if (text === '') return fail('Version string empty')
  const match = /^([^.]*)\.([^.]*)\.([^-+]*)(?:-([^+]*))?(?:\+(.*))?$/s.exec(text)
  if (!match) return fail('No Major.Minor.Patch elements found')
  const numbers = match.slice(1, 4)
  for (const [i, number] of numbers.entries()) {
    const name = ['major', 'minor', 'patch'][i]!
    if (number === '') return fail('strconv.ParseUint: parsing "": invalid syntax')
    if (!isDigits(number)) return fail(`Invalid character(s) found in ${name} number ${JSON.stringify(number)}`)
    if (/^0\d/.test(number)) {
      const title = name[0]!.toUpperCase() + name.slice(1)
      return fail(`${title} number must not contain leading zeroes ${JSON.stringify(number)}`)
    }
  }
  const before = match[4]?.split('.') ?? []
  for (const part of [...before, ...(match[5]?.split('.') ?? [])]) {
    if (!/^[0-9A-Za-z-]+$/.test(part)) return fail(`Invalid character(s) found in prerelease ${JSON.stringify(part)}`)
  }
  const zeros = before.find((part) => /^0\d+$/.test(part))
  if (zeros !== undefined) {
    return fail(`Numeric PreRelease version must not contain leading zeroes ${JSON.stringify(zeros)}`)
  }
  return new Version(numbers.map(BigInt), before)
}

const withoutZeros = (part: string) => part.replace(/^0+/, '').replace(/^(?!\d)/, '0')

/** `isLoose`: `v1.2` is `1.2.0`. */
export function version(text: string, isLoose = false): Version | CelError {
  if (!isLoose) return parseVersion(text)
  const [major = '', minor, ...rest] = text.replace(/^v/, '').split('.')
  const parts = [major, ...(minor === undefined ? [] : [minor]), ...(rest.length > 0 ? [rest.join('.')] : [])]
  const plain = parts.map((part) => (part.length > 1 ? withoutZeros(part) : part))
  if (plain.length < 3 && /[+-]/.test(plain.at(-1)!)) {
    return new CelError('short version cannot contain PreRelease/Build meta data')
  }
  while (plain.length < 3) plain.push('0')
  return parseVersion(plain.join('.'))
}

interface Measure {
  compareTo(other: Measure): bigint
}

export const quantityAndSemverFunctions: Record<string, (...args: never[]) => Value> = {
  quantity,
  isQuantity: (text: string) => parseQuantity(text) !== undefined,
  sign: (one: Quantity) => (one.nanos < 0n ? -1n : one.nanos > 0n ? 1n : 0n),
  isInteger: (one: Quantity) => one.isWhole,
  asInteger: (one: Quantity) => (one.isWhole ? one.nanos / unit : new CelError('cannot convert value to integer')),
  asApproximateFloat: (one: Quantity) => Number(one.nanos) / 1e9,
  add: (one: Quantity, other: Quantity | bigint) => one.plus(other, 1n),
  sub: (one: Quantity, other: Quantity | bigint) => one.plus(other, -1n),
  compareTo: (one: Measure, other: Measure) => one.compareTo(other),
  isGreaterThan: (one: Measure, other: Measure) => one.compareTo(other) > 0n,
  isLessThan: (one: Measure, other: Measure) => one.compareTo(other) < 0n,
  semver: version,
  isSemver: (text: string, isLoose = false) => version(text, isLoose) instanceof Version,
  major: (one: Version) => one.numbers[0]!,
  minor: (one: Version) => one.numbers[1]!,
  patch: (one: Version) => one.numbers[2]!,
}
