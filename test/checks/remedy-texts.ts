/** The texts that a warning can print as its remedy, read from the source. */
import { withNode } from '../../agent/feature/operations/cluster-health/shared/remedy.ts'
import { readSource } from './source-files.ts'
import { nodesIn, productFiles, type SyntaxNode, syntaxNodes } from './syntax.ts'

export interface RemedyText {
  code: string
  /** Each value that Skein fills in is `x/x`. */
  text: string
}

const nameOf = (node: unknown): unknown => (node as SyntaxNode | undefined)?.name
const valuesOf = (nodes: SyntaxNode[], key: string): SyntaxNode[] =>
  nodes.flatMap((node) =>
    node.type === 'ObjectProperty' && nameOf(node.key) === key ? (node.value as SyntaxNode) : [],
  )

/** The literals in an expression, and in the constants of its file that it names. */
function textsOf(expression: SyntaxNode, constants: Map<unknown, SyntaxNode>, seen = new Set<unknown>()): string[] {
  return nodesIn(expression).flatMap((node) => {
    if (node.type === 'StringLiteral') return node.value as string
    if (node.type === 'TemplateLiteral')
      return (node.quasis as { value: { cooked: string } }[]).map(({ value }) => value.cooked).join('x/x')
    const constant = node.type === 'Identifier' && !seen.has(node.name) && constants.get(node.name)
    return constant ? textsOf(constant, constants, seen.add(node.name)) : []
  })
}

function remediesIn(file: string): RemedyText[] {
  const nodes = syntaxNodes(file, readSource(file))
  const isDefinition = (node?: SyntaxNode): boolean => /^define(Warning|Risk)$/.test(String(nameOf(node?.callee)))
  const constants = new Map(
    nodes
      .filter(({ type, init }) => type === 'VariableDeclarator' && init && !isDefinition(init as SyntaxNode))
      .map(({ id, init }) => [nameOf(id), init as SyntaxNode]),
  )
  return nodes.filter(isDefinition).flatMap((call) => {
    const [kind = [], describe = []] = (call.arguments as SyntaxNode[]).map((one) => nodesIn(one))
    const own = valuesOf(describe, 'remedy')
    const mayBeAbsent = own.length === 0 || nodesIn(own).some((node) => nameOf(node) === 'undefined')
    const printed = mayBeAbsent ? [...own, ...valuesOf(kind, 'remedy')] : own
    const code = String(valuesOf(kind, 'code')[0]?.value)
    const isOfNode = valuesOf(kind, 'scope')[0]?.value === 'node'
    const texts = new Set(printed.flatMap((one) => textsOf(one, constants)))
    const filled = nodesIn(valuesOf(describe, 'values')).map(({ key }) => nameOf(key))
    return [...texts]
      .map((text) => text.replace(/\b[A-Z]+\b/g, (word) => (filled.includes(word) ? 'x/x' : word)))
      .map((text) => ({ code, text: isOfNode ? withNode(text, 'x') : text }))
  })
}

export const remedyTexts = (): RemedyText[] =>
  productFiles()
    .filter((file) => /\/(warnings|risks)\.ts$/.test(file))
    .flatMap(remediesIn)

/** The command lines in a remedy. A command ends after a quoted patch, at punctuation, or at a word of the sentence around it. */
export function commandLinesIn(text: string): string[] {
  const end =
    /[,;.:](?: |$)|["`)]|$| (?:\(|\||(?:after|again|and|first|for|here|if|is|lists|on|or|reports|shows|that|there|to|which|with)\b)/
  return [...text.matchAll(/(?<![\w-]|restart |marked |skein )(?:skein|kubectl) /g)].map(({ index }) => {
    const rest = text.slice(index)
    return /^kubectl patch [^']* -p '[^']*'/.exec(rest)?.[0] ?? rest.slice(0, rest.search(end))
  })
}

/** The user must choose an argument, such as a file, a new name, or the servers that will not return. */
const withInput = [
  /^skein (backup (add-destination|save)|bandwidth set|dns add|images add|install|lock (add|enable)|node set|notify add)\b/,
  /^skein (node remove|volumes forget|witness set|recover|site home)$/,
  /^skein (keys rotate --recovery-key-file FILE|site rename \S+ NEW|volumes restore --lost --node NODE)$/,
  /^(skein monitoring --server URL .*|kubectl label node \S+ --overwrite skein.local\/site=SITE)$/,
  /^(skein volumes manifest --node x FOLDER|kubectl annotate pv NAME .*)$/,
]

export const needsInput = (line: string): boolean => withInput.some((pattern) => pattern.test(line))
