/** The only ways by which people's text gets into HAProxy's files: as bytes that none of its parsers reads as syntax. */
import { digestOf } from '../model/model.ts'

export const hex = (text: string): string => Buffer.from(text).toString('hex').toUpperCase()

const escaped = (text: string, sign: string) => hex(text).replace(/../g, `${sign}$&`)

/** One argument that is taken as it is: a name, or what an ACL compares with. */
export const word = (text: string): string => text.replace(/[^\w./-]+/g, (part) => escaped(part, '\\x')) || '""'

/** For where HAProxy expands `%[...]`, with which text could read other requests' data and the environment. */
export const literal = (text: string): string => (text === '' ? '%[str()]' : `%[bin(${hex(text)})]`)

/** With percent signs for all that has no place in the path of a URL. */
export const urlText = (text: string): string => text.replace(/[^\w!$%&'()*+,./:=?@~-]+/g, (part) => escaped(part, '%'))

/** A pattern that would go back and forth for long does not match, and holds up nobody. */
export const matchLimit = '(*LIMIT_MATCH=50000)'

export const regex = (pattern: string): string => word(matchLimit + pattern)

/** Ends a line that has somebody's pattern, so that it is known which one HAProxy would not load. */
export const patternMark = (pattern: string): string => `# ${digestOf(pattern)}`

/** HAProxy counts milliseconds in 31 bits: 24 days. */
export const duration = (ms: number): string => `${Math.min(ms, 24 * 86_400_000)}ms`

export type Lines = (string | false | undefined)[]

export const section = (title: string, lines: Lines): string => `${title}\n  ${lines.filter(Boolean).join('\n  ')}\n`
