import { parse } from '@babel/parser'
import { isOfTests, sourceFiles } from './source-files.ts'

/** A node of Babel's syntax tree. */
export interface SyntaxNode {
  type: string
  start: number
  end: number
  loc: { start: { line: number } }
  [field: string]: unknown
}

/** The hand-written source of the executable, the dashboard included. */
export function productFiles(): string[] {
  return sourceFiles().filter(
    (file) => /^(?:api|agent|mesh)\/.*\.tsx?$/.test(file) && !/\/generated\/|\.d\.ts$/.test(file) && !isOfTests(file),
  )
}

/** All nodes of a file, each before its children. */
export function syntaxNodes(file: string, text: string): SyntaxNode[] {
  const { program } = parse(text, {
    sourceType: 'module',
    attachComment: false,
    plugins: file.endsWith('x') ? ['typescript', 'jsx'] : ['typescript'],
  })
  return nodesIn(program)
}

export function nodesIn(value: unknown, into: SyntaxNode[] = []): SyntaxNode[] {
  if (typeof value !== 'object' || value === null) return into
  if (Array.isArray(value)) {
    // for...in would create a string for every index.
    for (const each of value) nodesIn(each, into)
    return into
  }
  if ('type' in value) into.push(value as SyntaxNode)
  for (const field in value) if (field !== 'loc') nodesIn((value as SyntaxNode)[field], into)
  return into
}
