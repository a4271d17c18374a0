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

/** Whether a path that is renamed is also opened, written or the target of a copy. */
function writesAndRenames(source: string): boolean {
  const renamed = [...source.matchAll(/(?<!sftp\.)\brename(?:Sync)?\(\s*(\w+\([^)]*\)|[^,]+),/g)]
  const writes =
    /\b(?:(?:open|write\w*|appendFile|createWriteStream)(?:Sync)?\(|copyFile(?:Sync)?\([^,]+,)\s*(\w+\([^)]*\)|[^,)]+)/g
  return renamed.some(([, path]) => [...source.matchAll(writes)].some(([, written]) => written === path))
}

const primitives: Record<string, Primitive> = {
  'child processes': {
    file: 'mesh/program/program.ts',
    pattern: /\bBun\.(spawn|\$)|child_process'|import \{[^}]*(\bspawn|\$)[^}]*\} from 'bun'/,
    exceptions: {
      'agent/network/benchmark/dns.ts': 'a benchmark, which is not in the executable',
      'agent/network/benchmark/resets.ts': 'a benchmark, which is not in the executable',
    },
    refused: ["Bun.spawnSync(['ip'])", 'Bun.$`ip`', "import { $ } from 'bun'", "await import('node:child_process')"],
    allowed: ["import type { Subprocess } from 'bun'"],
  },
  'atomic files': {
    file: 'mesh/file/atomic-file.ts',
    pattern: { test: writesAndRenames },
    exceptions: {
      'agent/feature/operations/upgrade/switch/executables.ts': 'keeps a partial download, to resume it',
      'agent/feature/access/audit/audit-files.ts': 'rotates a log',
      'agent/feature/network/ingress/haproxy/access-log.ts': 'rotates a log',
      'mesh/hypercore-store/table/table.worker.ts': "the storage engine's Workers call libc directly",
      'mesh/removal/removal.ts': 'moves a directory',
    },
    refused: [
      'writeFileSync(next, text); renameSync(next, path)',
      "open(join(a, b), 'w'); rename(join(a, b), path)",
      'copyFile(source, next); rename(next, path)',
    ],
    allowed: ['writeFile(record, text); rename(folder, trash)'],
  },
  'file locks': {
    file: 'mesh/concurrency/directory-lock.ts',
    pattern: /\bflock: \{|\.flock\(/,
    exceptions: { 'mesh/hypercore-store/libc.ts': "the storage engine's Workers have their own binding of libc" },
    refused: ["dlopen('libc.so.6', { flock: { args } })"],
    allowed: ['Kubernetes as a flock: every server'],
  },
  'filters for control characters': {
    file: 'mesh/logger/printable.ts',
    pattern: /\.replace(All)?\(\s*\/[^/\n]*(\\p\{Cc?\}|\\(x|u00)1f|\^( |\\x20)-)/i,
    exceptions: {
      'agent/config/parse-config.ts': 'shows the code points in a misspelled key',
      'api/server/request/call.ts': 'an HTTP header must be ASCII',
    },
    refused: ["a.replaceAll(/[<>\\p{C}]/gu, ' ')", "a.replace(/[\\x00-\\x1f]/g, '')", "a.replace(/[^ -~]/g, '?')"],
    allowed: ['/\\p{Cc}/u.test(text)'],
  },
  durations: {
    file: 'api/schema/form.ts',
    // A table of units, or a pattern that captures hours.
    pattern: /\bh: (3[_.]?6|60 \*|hour)|[+}]\)h\)/,
    refused: ['const units = { m: 60, h: 3600 }', '/^(?:(\\d+)h)?$/'],
    allowed: ['goDurationMs(text, /(\\d{1,5})(h|ms|m|s)/y)'],
  },
  sizes: {
    file: 'api/schema/size-text.ts',
    // A list of units, or a rounded fraction of one. Messages may still state a limit in whole megabytes.
    pattern: /' ?Mi?B?', ' ?Gi?B?'|toFixed\(\d\)\)?\} [kKMG]i?B/,
    exceptions: {
      'api/schema/quantity.ts': "Kubernetes' exact quantities",
      'api/schema/validation/pod/field-reference.ts': 'lists the valid divisors',
    },
    refused: ["['kB', 'MB', 'GB']", '(bytes / 1e6).toFixed(1)} MB'],
    allowed: ['maxBytes >> 20} MiB'],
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
