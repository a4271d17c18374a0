/** The words of an expression. Upstream: parser/gen/CEL.g4 of cel-go. */
import { CelSyntaxError } from './node.ts'

export interface Token {
  kind: 'ident' | 'int' | 'uint' | 'double' | 'string' | 'bytes' | 'sign' | 'end'
  /** As written; of texts and bytes what they mean. */
  text: string
  at: number
  bytes?: Uint8Array
}

/** Words that name nothing. */
export const reserved = new Set([
  'as',
  'break',
  'const',
  'continue',
  'else',
  'false',
  'for',
  'function',
  'if',
  'import',
  'in',
  'let',
  'loop',
  'package',
  'namespace',
  'null',
  'return',
  'true',
  'var',
  'void',
  'while',
])

const space = /[\t \r\n\f]+|\/\/[^\n]*/y
const word = /[_a-zA-Z][_a-zA-Z0-9]*/y
const double = /(?:\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?)/y
const whole = /(?:0x[0-9a-fA-F]+|\d+)/y
const sign = /(?:==|!=|<=|>=|&&|\|\||[<>[\]{}().,\-!?:+*/%])/y
const textStart = /(?:[bB]?[rR]?|[rR])(?:"""|'''|"|')/y

export function tokensOf(source: string): Token[] {
  const tokens: Token[] = []
  let at = 0
  const match = (pattern: RegExp) => {
    pattern.lastIndex = at
    return pattern.exec(source)?.[0]
  }
  while (at < source.length) {
    const skipped = match(space)
    if (skipped !== undefined) {
      at += skipped.length
      continue
    }
    const start = match(textStart)
    if (start !== undefined) {
      const token = textToken(source, at, start)
      tokens.push(token.token)
      at = token.end
      continue
    }
    const token = plainToken(match, at)
    if (!token) throw new CelSyntaxError(at, `Syntax error: token recognition error at: '${source[at]}'`)
    tokens.push(token)
    at += token.text.length
  }
  tokens.push({ kind: 'end', text: '<EOF>', at })
  return tokens
}

function plainToken(match: (pattern: RegExp) => string | undefined, at: number): Token | undefined {
  const name = match(word)
  if (name !== undefined) return { kind: 'ident', text: name, at }
  const number = match(double)
  if (number !== undefined) return { kind: 'double', text: number, at }
  const integer = match(whole)
  if (integer !== undefined) {
    const unsigned = match(/(?:0x[0-9a-fA-F]+|\d+)[uU]/y)
    return unsigned === undefined ? { kind: 'int', text: integer, at } : { kind: 'uint', text: unsigned, at }
  }
  const operator = match(sign)
  return operator === undefined ? undefined : { kind: 'sign', text: operator, at }
}

function textToken(source: string, at: number, start: string): { token: Token; end: number } {
  const quote = start.replace(/^[a-zA-Z]+/, '')
  const prefix = start.slice(0, start.length - quote.length).toLowerCase()
  const isRaw = prefix.includes('r')
  let end = at + start.length
  while (!source.startsWith(quote, end)) {
    const isOpen = end >= source.length || (quote.length === 1 && /[\r\n]/.test(source[end]!))
    if (isOpen) throw new CelSyntaxError(at, `Syntax error: token recognition error at: '${source.slice(at, end)}'`)
    end += !isRaw && source[end] === '\\' ? 2 : 1
  }
  const content = source.slice(at + start.length, end)
  const isBytes = prefix.includes('b')
  const parts = isRaw ? [content] : unescaped(content, at, isBytes)
  const text = parts.filter((part) => typeof part === 'string').join('')
  const token: Token = { kind: isBytes ? 'bytes' : 'string', text, at }
  if (isBytes) {
    token.bytes = Buffer.concat(parts.map((part) => (typeof part === 'number' ? Buffer.of(part) : Buffer.from(part))))
  }
  return { token, end: end + quote.length }
}

const simple: Record<string, string> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  "'": "'",
  '\\': '\\',
  '?': '?',
  '`': '`',
}

/** Of bytes, an escaped number is a byte; else it is a character. */
function unescaped(content: string, at: number, isBytes: boolean): (string | number)[] {
  const parts: (string | number)[] = []
  const escaped = /\\(?:([abfnrtv"'\\?`])|[xX]([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2}))/y
  for (let i = 0; i < content.length;) {
    const next = content.indexOf('\\', i)
    if (next !== i) {
      parts.push(content.slice(i, next < 0 ? undefined : next))
      if (next < 0) break
      i = next
    }
    escaped.lastIndex = i
    const match = escaped.exec(content)
    if (!match) throw new CelSyntaxError(at, `Syntax error: token recognition error at: '${content.slice(i, i + 2)}'`)
    const [all, letter, byte, short, long, octal] = match
    if (letter !== undefined) parts.push(simple[letter]!)
    else {
      const code = Number.parseInt(byte ?? short ?? long ?? octal!, octal === undefined ? 16 : 8)
      const isByte = byte !== undefined || octal !== undefined
      if (code > 0x10ffff) throw new CelSyntaxError(at, 'unable to unescape string')
      parts.push(isBytes && isByte ? code : String.fromCodePoint(code))
    }
    i += all.length
  }
  return parts
}
