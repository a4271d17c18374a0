import { type SyntaxNode, syntaxNodes } from './syntax.ts'

/** A place where code decides something by the wording of a message. */
export interface MessageMatch {
  file: string
  line: number
  code: string
}

const searchMethods = /^(?:startsWith|endsWith|includes|indexOf|lastIndexOf|match|matchAll|search)$/
/** Names whose value is always a sentence for people. */
const sentenceName = /(?:message|remark|remedy|complaint|stderr)\W*$|^String\(\w*(?:error|reason)\)$/i
/** Names whose value may be a sentence, or a code. */
const textName = /(?:message|remark|remedy|text|reason|error|problem|failure|refusal|status|detail)\W*$/i
/** Two words, or a word with the space that sets it apart from the rest of a sentence. */
const prose = /[a-z]{2}[:,)]? [(a-z]|[a-z]{3}\)?:? $/i

/** `files` maps each path to its source. Constants are resolved by name: first in the same file, then among all exported ones. */
export function findMessageMatches(files: ReadonlyMap<string, string>): MessageMatch[] {
  const exported = new Map<string, string>()
  const candidates = [...files].flatMap(([file, text]) => {
    const nodes = syntaxNodes(file, text)
    const constants = new Map<string, string>()
    for (const { type, id, init, start } of nodes) {
      const value = type === 'VariableDeclarator' ? literalOf(init as SyntaxNode | null) : undefined
      const isExported = text.endsWith('export const ', start)
      // A local variable that is compared with an earlier message only detects a change.
      if (value === undefined || !(isExported || text.endsWith('\nconst ', start))) continue
      constants.set((id as SyntaxNode).name as string, value)
      if (isExported) exported.set((id as SyntaxNode).name as string, value)
    }
    const source = (node: SyntaxNode) => text.slice(node.start, node.end)
    return nodes.flatMap((node) =>
      comparisonsIn(node).map(({ subject, operand, isSearch }) => ({
        match: { file, line: node.loc.start.line, code: source(node).split('\n')[0]! },
        subject: source(subject).replace(/\.(?:toLowerCase|trim)\(\)$/, ''),
        literal: literalOf(operand) ?? constants.get(operand.name as string),
        name: operand.name as string,
        isSearch,
      })),
    )
  })
  return candidates.flatMap(({ match, subject, literal, name, isSearch }) => {
    const wording = literal ?? exported.get(name) ?? ''
    if (wording.startsWith('-----BEGIN ')) return []
    // Equality with a phrase is fine for the tag of a union type, such as `action.type === 'create pod'`.
    if (prose.test(wording) && (isSearch || textName.test(subject))) return [match]
    return sentenceName.test(subject) && (isSearch || /[a-z]{3}/i.test(wording)) ? [match] : []
  })
}

function comparisonsIn(node: SyntaxNode): { subject: SyntaxNode; operand: SyntaxNode; isSearch: boolean }[] {
  if (node.type === 'BinaryExpression' && /^[!=]==?$/.test(node.operator as string)) {
    const [left, right] = [node.left, node.right] as [SyntaxNode, SyntaxNode]
    if (left.operator === 'typeof') return []
    return [
      { subject: left, operand: right, isSearch: false },
      { subject: right, operand: left, isSearch: false },
    ]
  }
  if (node.type === 'SwitchStatement') {
    const tests = (node.cases as SyntaxNode[]).flatMap(({ test }) => (test as SyntaxNode | null) ?? [])
    return tests.map((operand) => ({ subject: node.discriminant as SyntaxNode, operand, isSearch: false }))
  }
  if (!/^(?:Optional)?CallExpression$/.test(node.type)) return []
  const { object, property } = node.callee as { object?: SyntaxNode; property?: { name?: string } }
  const [argument] = node.arguments as (SyntaxNode | undefined)[]
  const method = property?.name ?? ''
  if (object === undefined || argument === undefined) return []
  if (method === 'test' || method === 'exec') return [{ subject: argument, operand: object, isSearch: true }]
  if (object.type === 'ArrayExpression') {
    return (object.elements as SyntaxNode[]).map((operand) => ({ subject: argument, operand, isSearch: false }))
  }
  if (method === 'split') return [{ subject: object, operand: argument, isSearch: false }]
  return searchMethods.test(method) ? [{ subject: object, operand: argument, isSearch: true }] : []
}

function literalOf(node: SyntaxNode | null): string | undefined {
  if (node?.type === 'StringLiteral') return node.value as string
  if (node?.type === 'RegExpLiteral') return node.pattern as string
  if (node?.type !== 'TemplateLiteral') return undefined
  return (node.quasis as { value: { cooked: string } }[]).map(({ value }) => value.cooked).join('0')
}
