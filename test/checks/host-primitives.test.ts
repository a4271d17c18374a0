import { describe, expect, test } from 'bun:test'
import { readSource } from './source-files.ts'
import { productFiles } from './syntax.ts'

interface Primitive {
  /** The file to use instead of writing a second implementation. */
  file: string
  pattern: { test(source: string): boolean }
  /** Other files that match, each with its reason. */
  exceptions?: Record<string, string>
  refused: string[]
  allowed: string[]
}

const primitives: Record<string, Primitive> = {
  'child processes': {
    file: 'mesh/program/program.ts',
    pattern: /\bBun\.(spawn|\$)|child_process'|import \{[^}]*(\bspawn|\$)[^}]*\} from 'bun'/,
    exceptions: { 'agent/network/benchmark/dns.ts': 'a benchmark, which is not in the executable' },
    refused: ["Bun.spawnSync(['ip'])", 'Bun.$`ip`', "import { $ } from 'bun'", "await import('node:child_process')"],
    allowed: ["import type { Subprocess } from 'bun'"],
  },
}

const sources = productFiles().map((file) => ({ file, text: readSource(file) }))

describe.each(Object.entries(primitives))('%s', (_, { file, pattern, exceptions = {}, refused, allowed }) => {
  test(`only ${file} implements them`, () => {
    const found = sources.filter((source) => source.file !== file && pattern.test(source.text))
    expect(found.map((source) => source.file).sort()).toEqual(Object.keys(exceptions).sort())
  })

  test('the check recognizes a second implementation', () => {
    expect([...refused, ...allowed].filter((text) => pattern.test(text))).toEqual(refused)
  })
})
