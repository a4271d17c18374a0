/** Escaping for all user text in HAProxy's files, so that none of its parsers can read that text as syntax. */
import { digestOf } from '../model/model.ts'

export const hex = (text: string): string => Buffer.from(text).toString('hex').toUpperCase()

const escaped = (text: string, sign: string) => hex(text).replace(/../g, `${sign}$&`)

/** A literal argument, such as a name or the value of an ACL. */
export const word = (text: string): string => text.replace(/[^\w./-]+/g, (part) => escaped(part, '\\x')) || '""'

/** A literal for places where HAProxy expands `%[...]`, which could read other requests' data and the environment. */
export const literal = (text: string): string => (text === '' ? '%[str()]' : `%[bin(${hex(text)})]`)

/** Percent-encodes the characters that are not allowed in a URL path. */
export const urlText = (text: string): string => text.replace(/[^\w!$%&'()*+,./:=?@~-]+/g, (part) => escaped(part, '%'))

/** Limits backtracking: a pattern that would take too long fails to match instead of blocking other requests. */
export const matchLimit = '(*LIMIT_MATCH=50000)'

export const regex = (pattern: string): string => word(matchLimit + pattern)

/** The same as an argument of a converter, where HAProxy parses quotes, commas and brackets a second time. */
export const regexArgument = (pattern: string): string => word(`'${(matchLimit + pattern).replaceAll("'", `'"'"'`)}'`)

/** A comment for a line with a user's pattern, which identifies the pattern if HAProxy refuses the line. */
export const patternMark = (pattern: string): string => `# ${digestOf(pattern)}`

/** HAProxy counts milliseconds in 31 bits: 24 days. */
export const duration = (ms: number): string => `${Math.min(ms, 24 * 86_400_000)}ms`

export type Lines = (string | false | undefined)[]

export const section = (title: string, lines: Lines): string => `${title}\n  ${lines.filter(Boolean).join('\n  ')}\n`
