import { expect, test } from 'bun:test'
import { dirname } from 'node:path'
import { importCircles, toleratedCircles } from './import-circles.ts'
import { type Arrow, readArrows } from './import-graph.ts'
import { isOfTests, readSource, sourceFiles } from './source-files.ts'

const arrowsOf = (imports: Record<string, string[]>): Arrow[] =>
  Object.entries(imports).flatMap(([file, targets]) => targets.map((target) => ({ file, line: 1, target })))

test('no two files of the product import each other, for a type neither', () => {
  const files = sourceFiles().filter(
    (file) => /^(agent|api|mesh|scripts)\/.*\.c?tsx?$/.test(file) && !file.endsWith('.d.ts') && !isOfTests(file),
  )
  expect(files.length).toBeGreaterThan(500)
  const circles = importCircles(files.flatMap((file) => readArrows(file, readSource(file))))
  const isWithin = (circle: string[], files: readonly string[]) => circle.every((file) => files.includes(file))
  const added = circles.filter((circle) => !toleratedCircles.some(({ files }) => isWithin(circle, files)))
  expect(added).toEqual([])
  const mended = toleratedCircles.filter(({ files }) => !circles.some((circle) => isWithin(circle, files)))
  expect(mended).toEqual([])
})

/** Groups of folders below `area` that import each other. With `depth`, deeper folders count as their ancestor. */
function folderCycles(area: string, depth?: number): string[][] {
  const files = sourceFiles().filter(
    (file) => file.startsWith(`${area}/`) && /\.tsx?$/.test(file) && !file.endsWith('.d.ts') && !isOfTests(file),
  )
  expect(files.length).toBeGreaterThan(100)
  const folderOf = (file: string) => dirname(file).split('/').slice(0, depth).join('/')
  const arrows = files.flatMap((file) => readArrows(file, readSource(file)))
  const folders = arrows.map(({ file, line, target }) => ({ file: folderOf(file), line, target: folderOf(target) }))
  return importCircles(folders.filter(({ file, target }) => file !== target))
}

test.each(['api', 'agent'])('imports between the folders of %s/ go one way, at any depth', (area) => {
  expect(folderCycles(area)).toEqual([])
})

test('the top folders of agent/, each taken as a whole, import one way', () => {
  expect(folderCycles('agent', 2)).toEqual([])
})

test("the worker's folders, each taken as a whole, import one way", () => {
  expect(folderCycles('agent/worker', 3)).toEqual([])
})

test('a circle is found by way of others, and only its own files are named', () => {
  const circles = importCircles(arrowsOf({ a: ['b', 'x'], b: ['c'], c: ['a'], x: ['y'], y: ['node:fs'], z: ['a'] }))
  expect(circles).toEqual([['a', 'b', 'c']])
  expect(importCircles(arrowsOf({ a: ['b', 'c'], b: ['d'], c: ['d'] }))).toEqual([])
  expect(importCircles(arrowsOf({ a: ['a'] }))).toEqual([['a']])
})
