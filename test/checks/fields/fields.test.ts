import { expect, test } from 'bun:test'
import { isOfTests, readSource, sourceFiles } from '../source-files.ts'
import { lookUpFields, parseTable, readFieldTable } from './field-table.ts'

const table = readFieldTable()

test('somebody has decided what becomes of every field of a built-in kind', () => {
  expect(lookUpFields(table)).toEqual({ undecided: [], unused: [] })
})

test('what is said to act is read where it is said', () => {
  const sources = sourceFiles().filter(
    (file) => /^(agent|api)\/.*\.ts$/.test(file) && !isOfTests(file) && !file.includes('/generated/'),
  )
  const words = new Map<string, Set<string>>()
  const wordsOf = (place: string) => {
    const known = words.get(place)
    if (known) return known
    const files = sources.filter((file) => file === place || file.startsWith(`${place}/`))
    const found = new Set(files.flatMap((file) => withoutComments(readSource(file)).match(/[$\w-]+/g) ?? []))
    words.set(place, found)
    return found
  }
  const unread = [...table].flatMap(([type, fields]) =>
    [...fields]
      .filter(([name, { place }]) => place !== undefined && !wordsOf(place).has(name))
      .map(([name, { place }]) => `${type}.${name} in ${place}`),
  )
  expect(unread).toEqual([])
})

test('the documentation names just those that warn although Kubernetes acts on them', () => {
  const [, section = ''] = readSource('docs/reference/kubernetes.md').split('## Fields that are accepted but ignored')
  const named = [...section.split('\n## ')[0]!.matchAll(/`(\w+)`/g)].map(([, name]) => name)
  const missing = [...table].flatMap(([type, fields]) =>
    [...fields]
      .filter(([, { verdict, isUpstreams }]) => verdict === 'warns' && !isUpstreams)
      .map(([name]) => (name === '*' ? type.split('.')[1] : name)),
  )
  expect([...new Set(named)].sort()).toEqual([...new Set(missing)].sort())
})

const withoutComments = (source: string) => source.replaceAll(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '')

test('a table that says too little or too much is not read', () => {
  expect(() => parseTable('Pod\n  warns: a\n  api/kind: a')).toThrow('Pod.a is decided on twice')
  expect(() => parseTable('Pod\n  perhaps: a')).toThrow('cannot read')
  expect(() => parseTable('Pod like Cat\n  warns: a')).toThrow('Cat, which has no lines')
})
