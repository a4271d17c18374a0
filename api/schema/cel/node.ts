/** Expressions in the Common Expression Language, as parsed. Macros are expanded, as cel-go does it. */

export type LiteralType = 'bool' | 'int' | 'uint' | 'double' | 'string' | 'bytes' | 'null_type'

/** `at`: offset in the source of what an error about it points to. */
export type Node =
  | { kind: 'literal'; at: number; type: LiteralType; value: unknown }
  | { kind: 'ident'; at: number; name: string }
  /** `isTest`: whether the field is there, from has(). */
  | { kind: 'select'; at: number; operand: Node; field: string; isTest: boolean }
  /** Operators are functions: `_+_`, `_?_:_`. `_&&_` and `_||_` have two arguments or more. */
  | { kind: 'call'; at: number; name: string; target: Node | undefined; args: Node[] }
  | { kind: 'list'; at: number; items: { value: Node; isOptional: boolean }[] }
  | { kind: 'map'; at: number; entries: { key: Node; value: Node; isOptional: boolean }[] }
  | { kind: 'struct'; at: number; name: string; fields: StructField[] }
  | Fold

interface StructField {
  at: number
  name: string
  value: Node
  isOptional: boolean
}

/** Goes through a list or map with an accumulator: what all(), map() and the other macros become. */
export interface Fold {
  kind: 'fold'
  at: number
  range: Node
  /** The item, or the key; with a second variable the index or key, and the value. */
  variables: string[]
  accumulator: string
  initial: Node
  /** Goes on as long as it holds. */
  condition: Node
  step: Node
  result: Node
}

export interface CelIssue {
  at: number
  message: string
}

/** Thrown by lexer, parser and macros, which go no further. */
export class CelSyntaxError extends Error {
  readonly at: number

  constructor(at: number, message: string) {
    super(message)
    this.at = at
  }
}

const maxFaults = 100
/** Beyond this many characters, a line is not shown. */
const maxShown = 16_384

/** Each fault with its line and a mark below, in cel-go's form. */
export function issueText(source: string, faults: readonly CelIssue[]): string {
  const lines = source.split('\n')
  const texts = faults.slice(0, maxFaults).map(({ at, message }) => {
    const before = source.slice(0, at).split('\n')
    const column = [...before.at(-1)!].length
    const line = lines[before.length - 1] ?? ''
    const head = `ERROR: <input>:${before.length}:${column + 1}: ${message}`
    if (line.length > maxShown) return head
    return `${head}\n | ${line.replaceAll('\t', ' ')}\n | ${'.'.repeat(column)}^`
  })
  const more = faults.length - maxFaults
  return more > 0 ? `${texts.join('\n')}\n${more} more errors were truncated` : texts.join('\n')
}
