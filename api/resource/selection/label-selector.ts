/** The string form of label selectors: `a=b,c!=d,e in (f,g),h notin (i),j,!k,l>1`. Upstream: apimachinery/pkg/labels. */
import { badRequest } from '../../object/status.ts'
import { labelValue, qualifiedName } from '../../schema/validation/rule/format.ts'
import type { LabelRequirement } from './selector-rules.ts'

/** A sign, a word (`in` and `notin` may be either), or '' at the end. */
const tokenPattern = /[ \t\r\n]*(==|!=|[=!(),<>]|[^ \t\r\n=!(),<>]+|$)/y
const signs = new Set(['==', '!=', '=', '!', '(', ')', ',', '<', '>'])
const operators: Record<string, LabelRequirement['operator'] | undefined> = {
  in: 'In',
  notin: 'NotIn',
  '=': 'In',
  '==': 'In',
  '!=': 'NotIn',
  '>': 'GreaterThan',
  '<': 'LessThan',
}
const maxInt64 = 2n ** 63n - 1n

/** Throws BadRequest. */
export function parseLabelSelector(text: string): LabelRequirement[] {
  return text === '' ? [] : new Parser(text).parse()
}

class Parser {
  #token = ''

  constructor(
    private readonly text: string,
    private position = 0,
  ) {
    this.#advance()
  }

  parse(): LabelRequirement[] {
    const requirements: LabelRequirement[] = []
    if (this.#token === '') return requirements
    if (!this.#beginsRequirement()) throw badRequest(this.#found("!, identifier, or 'end of string'"))
    for (;;) {
      requirements.push(this.#requirement())
      if (this.#token === '') return requirements
      if (!this.#take(',')) throw badRequest(this.#found("',' or 'end of string'"))
      if (!this.#beginsRequirement()) throw badRequest(this.#found("identifier after ','"))
    }
  }

  #requirement(): LabelRequirement {
    const isNegated = this.#take('!')
    if (!this.#isWord()) throw unparsable(this.#found('identifier'))
    const key = this.#advance()
    refuse('<nil>', key, qualifiedName(key))
    if (isNegated) return { key, operator: 'DoesNotExist', values: [] }
    if (this.#token === '' || this.#token === ',') return { key, operator: 'Exists', values: [] }
    const operator = Object.hasOwn(operators, this.#token) ? operators[this.#token] : undefined
    if (!operator) throw unparsable(this.#found('in, notin, =, ==, !=, gt, lt'))
    const isSet = this.#advance().endsWith('in')
    const values = isSet ? this.#values() : [this.#value()]
    const isRange = operator === 'GreaterThan' || operator === 'LessThan'
    if (isRange && !(/^\d{1,19}$/.test(values[0]!) && BigInt(values[0]!) <= maxInt64)) {
      refuse('values[0]', values[0]!, ["for 'Gt', 'Lt' operators, the value must be an integer"])
    }
    for (const [i, value] of values.entries()) refuse(`values[${i}][${key}]`, value, labelValue(value))
    return { key, operator, values }
  }

  #value(): string {
    if (this.#token === '' || this.#token === ',') return ''
    if (!this.#isWord()) throw unparsable(this.#found('identifier'))
    return this.#advance()
  }

  /** `(a,b)`; where nothing stands between the commas, the value is empty. */
  #values(): string[] {
    if (!this.#take('(')) throw unparsable(this.#found("'('"))
    const values = new Set<string>()
    for (;;) {
      values.add(this.#isWord() ? this.#advance() : '')
      if (this.#take(')')) return [...values]
      if (!this.#take(',')) throw unparsable(this.#found("',' or ')'"))
    }
  }

  #take(sign: string): boolean {
    const isThere = this.#token === sign
    if (isThere) this.#advance()
    return isThere
  }

  #isWord(): boolean {
    return this.#token !== '' && !signs.has(this.#token)
  }

  #beginsRequirement(): boolean {
    return this.#isWord() || this.#token === '!'
  }

  /** Goes on to the next token; returns the one before. */
  #advance(): string {
    const before = this.#token
    tokenPattern.lastIndex = this.position
    this.#token = tokenPattern.exec(this.text)![1]!
    this.position = tokenPattern.lastIndex
    return before
  }

  #found(expected: string): string {
    return `found '${this.#token}', expected: ${expected}`
  }
}

function refuse(path: string, value: string, wrong: string[]): void {
  if (wrong.length > 0) throw unparsable(`${path}: Invalid value: ${JSON.stringify(value)}: ${wrong.join('; ')}`)
}

function unparsable(why: string) {
  return badRequest(`unable to parse requirement: ${why}`)
}
