import { ComposeError, type Findings } from './findings.ts'

export interface Scope {
  variable(name: string): string | undefined
  findings: Findings
}

const maxDepth = 32
const maxLength = 1024 * 1024
const nameAtStart = /^[A-Za-z_]\w*/
const literalHint = 'write $$ for a literal dollar sign'

/** Substitutes variables as the Compose specification says. Messages never quote the text, which may be a password. */
export function interpolate(text: string, place: string, scope: Scope, depth = 0): string {
  if (depth > maxDepth) throw new ComposeError(place, `variables are nested more than ${maxDepth} deep`)
  let result = ''
  let rest = text
  for (let dollar = rest.indexOf('$'); dollar >= 0; dollar = rest.indexOf('$')) {
    result += rest.slice(0, dollar)
    rest = rest.slice(dollar + 1)
    if (rest[0] === '{') {
      const end = closingBrace(rest)
      if (end < 0) throw new ComposeError(place, `a variable has no closing brace; ${literalHint}`)
      result += evaluate(rest.slice(1, end), place, scope, depth)
      rest = rest.slice(end + 1)
    } else {
      const name = nameAtStart.exec(rest)?.[0]
      // In `pa$sword`, the name is a part of the password.
      const shown = name === name?.toUpperCase() ? name : 'after the dollar sign'
      result += name ? (scope.variable(name) ?? unset(shown!, place, scope)) : '$'
      rest = rest.slice(name?.length ?? (rest[0] === '$' ? 1 : 0))
    }
    if (result.length > maxLength) throw new ComposeError(place, 'the value is larger than 1 MiB')
  }
  return result + rest
}

function closingBrace(text: string): number {
  for (let index = 0, open = 0; index < text.length; index++) {
    if (text[index] === '{') open++
    if (text[index] === '}' && --open === 0) return index
  }
  return -1
}

function unset(name: string, place: string, { findings }: Scope): string {
  findings.add('note', place, `the variable ${name} is not set, so it is empty; set it in .env, or ${literalHint}`)
  return ''
}

function evaluate(expression: string, place: string, scope: Scope, depth: number): string {
  const name = nameAtStart.exec(expression)?.[0] ?? ''
  const value = scope.variable(name)
  if (name && name === expression) return value ?? unset(name, place, scope)
  const operator = /^:?[-+?]/.exec(expression.slice(name.length))?.[0]
  if (!name || !operator)
    throw new ComposeError(place, `expected a variable such as \${NAME} or \${NAME:-default}; ${literalHint}`)
  const operand = () => interpolate(expression.slice(name.length + operator.length), place, scope, depth + 1)
  const isSet = value !== undefined && (value !== '' || operator[0] !== ':')
  if (operator.endsWith('+')) return isSet ? operand() : ''
  if (isSet) return value
  if (operator.endsWith('-')) return operand()
  throw new ComposeError(place, `the variable ${name} is required: ${operand() || 'set it in .env'}`)
}
