/** Holds the whole command tree to docs/reference/commands.md. Each test lists the commands that deviate. */
import { expect, test } from 'bun:test'
import { commandsBelow, type DeclaredCommand, findCommand } from '../framework/command/command-tree.ts'
import { otherSpellings, verbSynonyms } from '../framework/command/spellings.ts'
import { runCommandLine } from './command-line.ts'
import { declaredProgram } from './program.ts'
import { commandTable } from './table.ts'

const program = await declaredProgram()
const commands = commandsBelow(program)
const leaves = commands.filter((command) => command.commands.length === 0)
const has = (command: DeclaredCommand, flag: string): boolean => command.options.some(({ long }) => long === flag)
const deviating = (deviates: (command: DeclaredCommand) => boolean): string[] =>
  leaves.filter(deviates).map(({ path }) => path)

async function printed(...argv: string[]): Promise<string> {
  const parts: string[] = []
  const out = (text: string) => void parts.push(text)
  await runCommandLine(argv, { out, err: out, isOutTerminal: false, isErrTerminal: false, env: {} })
  return parts.join('')
}

test('the first help screen fits 80 by 24, with the prompt', async () => {
  for (const argv of [[], ['help'], ['--help']]) {
    const lines = (await printed(...argv)).split('\n')
    expect(lines.length).toBeWithin(20, 25)
    expect(lines.filter((line) => line.length > 80)).toEqual([])
  }
})

test('the full help lists every command under a task of help.ts', async () => {
  const text = await printed('help', '--all')
  for (const { name } of commandTable) expect(text).toContain(`\n  ${name}`)
  expect(
    text
      .split('Other:')[1]!
      .match(/(?<=^ {2})[\w-]+/gm)!
      .sort(),
  ).toEqual(['completion', 'help', 'version'])
})

test('subcommands use the standard verbs', () => {
  const others = [...Object.values(verbSynonyms).flat(), 'get', 'info', 'view', 'new', 'del', 'destroy', 'drop']
  expect(deviating((command) => others.includes(command.name().split('-')[0]!))).toEqual([])
  const needsName = ({ registeredArguments }: DeclaredCommand) => registeredArguments.some(({ required }) => required)
  expect(deviating((command) => command.name() === 'show' && !needsName(command))).toEqual([])
  expect(deviating((command) => ['list', 'status'].includes(command.name()) && needsName(command))).toEqual([])
})

test('a noun with a list has both numbers in spellings.ts', () => {
  const lacking = commands.filter((group) => findCommand(group, 'list') && otherSpellings(group.name()).length === 0)
  const uncountable = ['bandwidth', 'bgp', 'connect', 'dns', 'notify', 'publish']
  expect(lacking.map(({ path }) => path)).toEqual(uncountable)
})

test.each([
  ['nodes ls', 'node list'],
  ['image delete', 'images remove'],
  ['sites describe', 'site show'],
  ['volume backups', 'volumes backups'],
  ['backups ls', 'backup list'],
])('skein %s is skein %s', async (words, usage) => {
  expect(await printed('help', ...words.split(' '))).toStartWith(`Usage: skein ${usage} `)
})

test.each([
  [/^-n,|--(namespace|ns)( |$)/, /^-n, --namespace <\w+>$/],
  [/^-y,|--(yes|assume-yes|confirm|no-confirm|no-prompt)( |$)/, /^-y, --yes$/],
  [/--(dry-?run|preview|simulate)( |$)/, /^--dry-run$/],
  [/--(wait|no-wait|async|background|no-block)( |$)/, /^--(no-)?wait$/],
])('a flag like %p is declared as %p', (meaning, form) => {
  expect(deviating(({ options }) => options.some(({ flags }) => meaning.test(flags) && !form.test(flags)))).toEqual([])
})

test.each([
  ['--yes', '--dry-run'],
  ['--wait', '--no-wait'],
  ['--no-wait', '--wait'],
  ['--detach', '--no-wait'],
])('a command with %s has %s: see standard-flags.ts', (flag, partner) => {
  expect(deviating((command) => has(command, flag) && !has(command, partner))).toEqual([])
})

test('a command that takes a PVC or NAMESPACE/NAME has -n', () => {
  const isNamespaced = ({ registeredArguments }: DeclaredCommand) =>
    registeredArguments.some((each) => /^pvc|namespace\//i.test(`${each.name()} ${each.description}`))
  expect(deviating((command) => isNamespaced(command) && !has(command, '--namespace'))).toEqual([])
})

/** These destroy no data, and `add` or `admit` reverses their effect. A reset log is downloaded again. */
const reversible: string[] = [
  'backup remove-destination',
  'bandwidth remove',
  'bgp remove',
  'certificate remove-domain',
  'certificate remove-issuer',
  'dns remove',
  'lock remove',
  'node reset-log',
  'notify remove',
  'pool remove',
  'publish remove',
  'token remove',
  'upgrade trust',
  'user revoke',
  'witness remove',
]

test('a command that destroys something has a preview, unless it is listed as reversible', () => {
  const destroys = /\b(remove|delete|revoke|purge|prune|forget|erase|wipe|reset|retire|give up|cannot be undone)\b/
  const unasked = deviating(
    (command) => destroys.test(`${command.name()} ${command.summary()}`) && !has(command, '--yes'),
  )
  expect(unasked.sort()).toEqual(reversible)
})
