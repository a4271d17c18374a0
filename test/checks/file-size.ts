import { parse } from '@babel/parser'

function parseSource(file: string, source: string): ReturnType<typeof parse> {
  return parse(source, {
    sourceType: 'module',
    errorRecovery: true,
    tokens: true,
    plugins: file.endsWith('.tsx') ? ['typescript', 'jsx'] : [['typescript', { dts: file.endsWith('.d.ts') }]],
  })
}

/**
 * The size of a TypeScript file in tokens: names, literals, operators and brackets. Comments, line breaks, commas and import
 * declarations do not count, so neither formatting nor deleting a comment makes a file smaller.
 */
export function countTokens(file: string, source: string): number {
  const { program, tokens } = parseSource(file, source)
  const imports = program.body.filter(({ type }) => type === 'ImportDeclaration')
  const isCounted = ({ start, end, type }: { start: number; end: number; type: unknown }): boolean => {
    const text = source.slice(start, end).trim()
    if (typeof type === 'string' || text === '' || text === ',' || text === ';') return false
    return !imports.some((declaration) => start >= declaration.start! && end <= declaration.end!)
  }
  return tokens!.filter(isCounted).length
}

/** The lines that spread an object or array literal, where listing its members would say the same. */
export function literalSpreads(file: string, source: string): number[] {
  if (!/\.\.\.\(?[{[]/.test(source)) return []
  const lines: number[] = []
  const visit = (node: unknown): void => {
    if (typeof node !== 'object' || node === null) return
    const { type, argument, loc } = node as {
      type?: string
      argument?: { type: string }
      loc: { start: { line: number } }
    }
    const isLiteral = argument?.type === 'ArrayExpression' || argument?.type === 'ObjectExpression'
    if (type === 'SpreadElement' && isLiteral) lines.push(loc.start.line)
    for (const child of Object.values(node)) visit(child)
  }
  visit(parseSource(file, source).program)
  return lines
}
