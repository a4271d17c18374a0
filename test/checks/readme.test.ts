import { expect, test } from 'bun:test'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { declaredProgram } from '../../agent/cli/program.ts'
import { commandsBelow, findCommand } from '../../agent/framework/command/command-tree.ts'
import { complaint } from './command-lines.ts'
import { readSource, root, sourceFiles } from './source-files.ts'

const documents = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  ...sourceFiles().filter((file) => file.startsWith('docs/') && file.endsWith('.md')),
]

/** Lines of the shell examples in a document. */
function shellLines(document: string): string[] {
  const blocks = [...readSource(document).matchAll(/```sh\n([\s\S]*?)```/g)].map(([, block]) => block!)
  // In a `console` block, commands follow a prompt and all other lines are output.
  const prompted = [...readSource(document).matchAll(/^ *\$ (skein .*)$/gm)].map(([, line]) => line!)
  return [...blocks.flatMap((block) => block.trim().split('\n')), ...prompted]
}

/** The words of a simple command, without what the shell takes for itself: comments, redirections, what comes after. */
function wordsOf(line: string): string[] {
  const [command = ''] = line.replace(/^ *sudo (\.\/)?/, '').split(/\s(?:#|>|\||&&)/)
  return command.match(/"[^"]*"(?!\S)|\S+/g) ?? []
}

test.each(documents)('the command lines in %s make sense', async (document) => {
  for (const line of shellLines(document)) {
    const [program = '', ...words] = wordsOf(line)
    if (program === 'skein') expect([line, await complaint(words)]).toEqual([line, ''])
    if (program.startsWith('scripts/')) {
      expect([program, statSync(join(root, program)).mode & 0o111]).toEqual([program, 0o111])
    }
  }
})

test('a command line that makes no sense is noticed', async () => {
  expect(await complaint(['start', '--joyn', 'TOKEN'])).toContain("unknown option '--joyn'")
  expect(await complaint(['pack'])).toContain("'--out <file>' not specified")
  expect(await complaint(['backup', 'store', 'file'])).toContain("not 'store'")
  expect(await complaint(['install', '--listen', '6443'])).toContain('expected ADDRESS:PORT')
  expect(await complaint(['retsart'])).toContain('unknown command')
})

const goneNames = /^#+ Names that are gone\n[\s\S]*?(?=^#)/m

test('each command that the changelog lists as gone gives a usage error', async () => {
  const [section] = readSource('CHANGELOG.md').match(goneNames)!
  const commands = [...section.matchAll(/^\| `skein ([^`]+)`/gm)].map(([, words]) => words!)
  expect(commands).toContain('snapshot')
  for (const words of commands) expect([words, await complaint(words.split(' '))]).not.toEqual([words, ''])
})

test.each(documents)('flags and commands in the text of %s exist', async (document) => {
  const program = await declaredProgram()
  const text = readSource(document)
    .replace(goneNames, '')
    .replace(/```[\s\S]*?```/g, '')
  for (const [, span = ''] of text.matchAll(/`(skein [^`]+)`/g)) {
    const [, name = '', ...words] = span.split(/\s+/)
    if (name === 'help') continue
    const command = findCommand(program, name)
    expect([span, command !== undefined]).toEqual([span, true])
    const subcommand = findCommand(command!, words[0])
    const declaring = subcommand === undefined ? [command!, ...command!.commands] : [subcommand]
    const flags = ['--help', ...[program, ...declaring].flatMap(({ options }) => options.map(({ long }) => long))]
    for (const flag of words.filter((word) => word.startsWith('--'))) {
      expect([span, flag, flags.includes(flag)]).toEqual([span, flag, true])
    }
  }
})

test('every-command.txt, which a cluster test runs, has every command and subcommand', async () => {
  const commands = commandsBelow(await declaredProgram())
  const lines = readSource('test/fixtures/command-line/every-command.txt')
    .split('\n')
    .map((line) => `${wordsOf(line).join(' ')} `)
  const paths = commands.map(({ path }) => path)
  expect(paths.filter((path) => !lines.some((line) => line.startsWith(`skein ${path} `)))).toEqual([])
})

test('the layout in CONTRIBUTING is whole', () => {
  const layout = /```\n(agent\/[\s\S]*?)```/.exec(readSource('CONTRIBUTING.md'))![1]!
  for (const area of ['agent', 'api', 'mesh', 'test']) {
    const begin = layout.search(new RegExp(`^${area}/`, 'm'))
    const section = layout.slice(begin).split(/\n(?=\S)/)[0]!
    const folders = readdirSync(join(root, area), { withFileTypes: true }).filter((entry) => entry.isDirectory())
    const missing = folders.filter(({ name }) => !new RegExp(`[ /]${name}/`).test(section)).map(({ name }) => name)
    expect([area, missing]).toEqual([area, []])
    const told = [...section.matchAll(/^ {2}((?:[\w-]+\/,? *)+)/gm)].flatMap(
      ([, names]) => names!.match(/[\w-]+(?=\/)/g)!,
    )
    expect(told.filter((name) => !folders.some((folder) => folder.name === name))).toEqual([])
  }
})

test('links within the repository lead somewhere', () => {
  for (const document of sourceFiles().filter((file) => file.endsWith('.md'))) {
    for (const [, target] of readSource(document).matchAll(/\]\((?!https?:|#)([^)#]+)/g)) {
      const path = join(document, '..', target!)
      expect(sourceFiles().filter((file) => file === path || file.startsWith(`${path}/`))).not.toEqual([])
    }
  }
})

const allDocuments = sourceFiles().filter((file) => file.endsWith('.md'))

test.each(allDocuments)('files and folders that %s names are there', (document) => {
  const files = sourceFiles()
  const isAt = (place: string) =>
    files.some((file) => file === place || file.startsWith(`${place.replace(/\/$/, '')}/`))
  // From the root, or from the document's own folder; a name alone may be that of any file.
  const isThere = (path: string) =>
    isAt(path) ||
    isAt(join(document, '..', path)) ||
    (!path.includes('/') && files.some((file) => file.endsWith(`/${path}`)))
  const named = [...readSource(document).matchAll(/`([\w./-]+)`/g)].map(([, path]) => path!)
  const paths = named.filter((path) => /^(agent|api|mesh|scripts|test|docs)\/|\w\.(ts|md)$/.test(path))
  expect(paths.filter((path) => !isThere(path))).toEqual([])
})

test('documents and help examples call each command by its name, not by an alias', async () => {
  const program = await declaredProgram()
  const aliasesIn = (text: string): string[] =>
    [...text.matchAll(/(?<![\w-])skein (?:help )?([a-z][\w-]*)(?: ([a-z][\w-]*))?/g)].flatMap(([, name, verb]) => {
      const command = findCommand(program, name)
      const subcommand = command && findCommand(command, verb)
      const [written, path] = subcommand ? [`${name} ${verb}`, subcommand.path] : [name, command?.path ?? name]
      return written === path ? [] : `write skein ${path}, not skein ${written}`
    })
  expect(aliasesIn('`skein volume`, skein node ls, skein backup take')).toHaveLength(2)
  const aboutEarlierReleases = ['CHANGELOG.md', 'docs/reference/upgrades.md']
  const texts = [
    // One section of the CLI reference lists the aliases.
    ...allDocuments
      .filter((file) => !aboutEarlierReleases.includes(file))
      .map((file) => [file, readSource(file).replace(/^## Other spellings\n[^#]*/m, '')] as const),
    ...commandsBelow(program).map(({ path, examples }) => [`help ${path}`, Object.keys(examples).join('\n')] as const),
  ]
  expect(texts.flatMap(([place, text]) => aliasesIn(text).map((advice) => `${place}: ${advice}`))).toEqual([])
})
