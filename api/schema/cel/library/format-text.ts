/** `'%s is %d'.format([…])`. Upstream: ext/formatting.go of cel-go. */
import { takeSteps } from '../value/budget.ts'
import { toText } from '../value/convert.ts'
import { doubleFromText, doubleText, scientificText } from '../value/number.ts'
import { CelError, CelMap, Duration, List, Timestamp, typeOf, Uint, type Value } from '../value/value.ts'

const kinds = 'strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps'

class FormatError extends Error {}

const given = (text: string, value: Value) =>
  new FormatError(`error during formatting: ${text}, was given ${typeOf(value)}`)

export function formatText(format: string, args: List): Value {
  let used = 0
  let text = ''
  let end = 0
  try {
    for (const clause of format.matchAll(/%(?:%|(?:\.(\d*))?(.?))/gsu)) {
      text += format.slice(end, clause.index)
      end = clause.index + clause[0].length
      if (clause[0] === '%%') text += '%'
      else {
        if (used >= args.size) return new CelError(`index ${used} out of range`)
        if (clause[2] === '') return new CelError('unexpected end of string')
        text += formatOne(clause[2]!, clause[1], args.at(used++))
        takeSteps(Math.ceil(text.length / 1000))
      }
    }
  } catch (error) {
    if (error instanceof FormatError) return new CelError(error.message)
    throw error
  }
  return text + format.slice(end)
}

function formatOne(letter: string, precision: string | undefined, value: Value): string {
  switch (letter) {
    case 's':
      return plain(value)
    case 'd':
      return decimal(value)
    case 'f':
    case 'e':
      return fraction(letter, precision ? Number(precision) : 6, value)
    case 'b':
      if (typeof value === 'boolean') return value ? '1' : '0'
      return based(value, 2, 'only integers and bools can be formatted as binary')
    case 'o':
      return based(value, 8, 'octal clause can only be used on integers')
    case 'x':
    case 'X': {
      const text = hex(value)
      return letter === 'X' ? text.toUpperCase() : text
    }
    default:
      throw new FormatError(`could not parse formatting clause: unrecognized formatting clause "${letter}"`)
  }
}

const wholeOf = (value: Value) => (value instanceof Uint ? value.value : typeof value === 'bigint' ? value : undefined)

function decimal(value: Value): string {
  return based(value, 10, 'decimal clause can only be used on integers')
}

function based(value: Value, base: number, wrong: string): string {
  const whole = wholeOf(value)
  if (whole === undefined) throw given(wrong, value)
  return whole.toString(base)
}

function hex(value: Value): string {
  if (typeof value === 'string' || value instanceof Uint8Array) return Buffer.from(value as string).toString('hex')
  return based(value, 16, 'only integers, byte buffers, and strings can be formatted as hex')
}

const unusual = ['NaN', 'Infinity', '-Infinity']

function fraction(letter: 'e' | 'f', precision: number, value: Value): string {
  const isUnusual = typeof value === 'string' && unusual.includes(value)
  if (typeof value !== 'number' && !isUnusual) {
    const clause = letter === 'f' ? 'fixed-point' : 'scientific'
    throw given(`${clause} clause can only be used on doubles`, value)
  }
  const number = typeof value === 'number' ? value : doubleFromText(value as string)!
  // Upstream takes the precision of an exponent for a width.
  const width = letter === 'e' ? precision : 0
  takeSteps(width)
  if (Number.isNaN(number)) return 'NaN'.padStart(width)
  if (!Number.isFinite(number)) return (number > 0 ? '∞' : '-∞').padStart(width)
  if (letter === 'f') return grouped(number, Math.min(precision, 100))
  const [digits, exponent] = scientificText(number, 6).split('e') as [string, string]
  return `${digits}×10${[...exponent].map((one) => superscripts[one]).join('')}`.padStart(width)
}

const superscripts: Record<string, string> = {
  '+': '',
  '-': '⁻',
  0: '⁰',
  1: '¹',
  2: '²',
  3: '³',
  4: '⁴',
  5: '⁵',
  6: '⁶',
  7: '⁷',
  8: '⁸',
  9: '⁹',
}

/** With commas between thousands, as upstream's English. What lies between two is rounded to the even one. */
function grouped(value: number, precision: number): string {
  const scaled = Math.abs(value) * 10 ** precision
  const isHalf = scaled % 1 === 0.5 && Number.isInteger(value * 2 ** (precision + 1))
  const isDown = isHalf && Math.floor(scaled) % 2 === 0
  const rounded = isDown ? (Math.sign(value) * Math.floor(scaled)) / 10 ** precision : value
  const [whole, fraction] = rounded.toFixed(precision).split('.')
  let parted = whole!
  for (let end = parted.length - 3; end > (value < 0 ? 1 : 0); end -= 3) {
    parted = `${parted.slice(0, end)},${parted.slice(end)}`
  }
  return fraction === undefined ? parted : `${parted}.${fraction}`
}

function plain(value: Value): string {
  if (value === null) return 'null'
  if (value instanceof List) {
    takeSteps(value.size)
    return `[${[...value].map(quoted).join(', ')}]`
  }
  if (value instanceof CelMap && value.type === 'map') return mapText(value)
  const text = toText(value)
  if (typeof text === 'string') return text
  throw given(`string clause can only be used on ${kinds}`, value)
}

function mapText(map: CelMap): string {
  takeSteps(map.size)
  const entries = [...map.keys()].map((key): [string, string] => {
    if (typeof key === 'number') throw new FormatError('no formatting function for map key of type double')
    return [quoted(key), quoted(map.get(key)!)]
  })
  const sorted = entries.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
  return `{${sorted.map((entry) => entry.join(':')).join(', ')}}`
}

/** Within a list or map. */
function quoted(value: Value): string {
  if (typeof value === 'string') {
    takeSteps(value.length >> 3)
    return JSON.stringify(value)
  }
  if (value instanceof Uint8Array) return `b${quoted(plain(value))}`
  if (typeof value === 'number') return Number.isFinite(value) ? value.toFixed(6) : `"${doubleText(value)}"`
  if (value instanceof Timestamp) return `timestamp("${plain(value)}")`
  return value instanceof Duration ? `duration("${plain(value)}")` : plain(value)
}
