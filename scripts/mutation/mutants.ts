/** Derives the mutants of a source file. Pure. */
import { type SyntaxNode, syntaxNodes } from '../../test/checks/syntax.ts'

export interface Mutant {
  /** `FUNCTION: CODE -> CHANGE`, with a number if that repeats. It does not depend on line numbers. */
  key: string
  line: number
  /** The whole mutated file. */
  source: string
}

interface Edit {
  node: SyntaxNode
  text: string
  /** Stands for `text` in the key. */
  label?: string
  /** By default the node's end. */
  end?: number
}

const operators: Record<string, string> = { '<': '<=', '<=': '<', '>': '>=', '>=': '>', '+': '-', '-': '+' }
const methods = new Map(Object.entries({ some: 'every', every: 'some', min: 'max', max: 'min' }))
/** Functions with these names only word messages. */
const wording = /Text$|^describe/
const logging = /^(?:if \(.*\) )?[\w.#]*\blog(?:ger)?\.(?:debug|info|warn|error)\(/

const child = (node: SyntaxNode, field: string): SyntaxNode => node[field] as SyntaxNode
const contains = (outer: SyntaxNode, inner: SyntaxNode): boolean => outer.start <= inner.start && inner.end <= outer.end
const isAwait = (node: SyntaxNode): boolean => child(node, 'expression')?.type === 'AwaitExpression'

/** `a && b` is not forced to true, because forcing one operand is the smaller bug. The same holds for `||` and false. */
function forced(node: SyntaxNode, values = [true, false]): Edit[] {
  return values.filter((value) => node.operator !== (value ? '&&' : '||')).map((value) => ({ node, text: `${value}` }))
}

function editsOf(node: SyntaxNode, textOf: (node: SyntaxNode) => string, isOperand: boolean): Edit[] {
  const [left, right, operator] = [child(node, 'left'), child(node, 'right'), node.operator as string]
  switch (node.type) {
    case 'IfStatement':
    case 'ConditionalExpression':
      return forced(child(node, 'test'))
    case 'LogicalExpression':
      return operator === '??' ? [] : [left, right].flatMap((side) => forced(side, [operator === '&&']))
    case 'BinaryExpression': {
      const label = operators[operator]
      const swapped = label ? [{ node, label, text: `(${textOf(left)}) ${label} (${textOf(right)})` }] : []
      return /^(?:[<>]=?|[!=]==)$/.test(operator) && !isOperand ? [...forced(node), ...swapped] : swapped
    }
    case 'BooleanLiteral':
      return [{ node, text: `${!node.value}` }]
    case 'CallExpression': {
      const method = child(child(node, 'callee'), 'property')
      const other = methods.get(method?.name as string)
      if (other) return [{ node: method, text: other }]
      return method?.name === 'filter' ? [{ node: method, end: node.end, text: 'slice()', label: 'removed' }] : []
    }
    case 'ExpressionStatement':
      return [
        { node, text: ';', label: 'removed' },
        ...(isAwait(node) ? [{ node, text: textOf(node).replace('await', 'void'), label: 'not awaited' }] : []),
      ]
    case 'BlockStatement':
      return (node.body as SyntaxNode[]).flatMap((one, index, all) => {
        const next = all[index + 1]
        if (!next || !isAwait(next)) return []
        return { node: one, end: next.end, text: `${textOf(next)};${textOf(one)}`, label: 'after the await' }
      })
    default:
      return []
  }
}

export function mutantsOf(file: string, source: string): Mutant[] {
  const nodes = syntaxNodes(file, source)
  const textOf = ({ start, end }: SyntaxNode): string => source.slice(start, end)
  const nameOf = (node: SyntaxNode): string => textOf(child(node, 'id') ?? child(node, 'key'))
  const named = nodes.filter(({ type }) =>
    /^(?:FunctionDeclaration|VariableDeclarator|Class\w*(?:Method|Property))$/.test(type),
  )
  const skipped = [
    ...named.filter((node) => wording.test(nameOf(node))),
    ...nodes.filter(
      (node) => node.type === 'TSLiteralType' || (node.type.endsWith('Statement') && logging.test(textOf(node))),
    ),
  ]
  const operands = new Set(nodes.flatMap((node) => (node.type === 'LogicalExpression' ? [node.left, node.right] : [])))
  const edits = nodes.flatMap((node) => editsOf(node, textOf, operands.has(node)))
  const mutants = new Map<string, Mutant>()
  const counts = new Map<string, number>()
  for (const { node, text, label = text, end = node.end } of edits.sort((a, b) => a.node.start - b.node.start)) {
    const mutated = source.slice(0, node.start) + text + source.slice(end)
    if (mutants.has(mutated) || skipped.some((outer) => contains(outer, node))) continue
    const owner = named.find((outer) => contains(outer, node))
    const key = `${owner ? nameOf(owner) : 'module'}: ${textOf(node).replace(/\s+/g, ' ').slice(0, 80)} -> ${label}`
    const count = (counts.get(key) ?? 0) + 1
    counts.set(key, count)
    mutants.set(mutated, { key: count > 1 ? `${key} (${count})` : key, line: node.loc.start.line, source: mutated })
  }
  return [...mutants.values()]
}
