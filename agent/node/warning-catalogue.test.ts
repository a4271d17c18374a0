import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { catalogueOf } from '../framework/warning.ts'
import { warningCatalogue } from './warning-catalogue.ts'

const agent = join(import.meta.dir, '..')
const catalogue = await warningCatalogue()
const codes = catalogue.map(({ code }) => code)

test('codes are unique and in kebab case, and each has a summary and a remedy', () => {
  expect(codes).toEqual([...new Set(codes)])
  for (const { code, summary, remedy } of catalogue) {
    expect(code).toMatch(/^[a-z]+(-[a-z0-9]+)*$/)
    for (const sentence of [summary, remedy]) expect(sentence).toMatch(/^[A-Z].*\.$/)
  }
})

test('every warning is defined in a warnings.ts or risks.ts that a manifest lists', async () => {
  const defining: string[] = []
  for (const path of new Bun.Glob('**/*.ts').scanSync(agent)) {
    const isSource = !/\.(test|long)\.ts$|(^|\/)test\//.test(path)
    if (isSource && /= define(Warning|Risk)\(/.test(await Bun.file(join(agent, path)).text())) defining.push(path)
  }
  expect(defining.filter((path) => !path.endsWith('/warnings.ts') && !path.endsWith('/risks.ts'))).toEqual([])
  expect(catalogue).toEqual(await catalogueOf(defining.map((path) => import(join(agent, path)))))
})
