/** What holds for every command and subcommand, those of the features included. */

import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { StandIn } from '../../test/fixtures/command-line/stand-in.ts'
import { commandsBelow, namesOf } from '../framework/command/command-tree.ts'
import type { CommandModule } from '../framework/command.ts'
import { runCommandLine } from './command-line.ts'
import { pluginTable } from './kubectl-plugin.ts'
import { declaredProgram } from './program.ts'
import { commandTable } from './table.ts'

const program = await declaredProgram()
const commands = commandsBelow(program)
const leaves = commands.filter((command) => command.commands.length === 0)

let standIn: StandIn
beforeAll(() => {
  standIn = new StandIn(runCommandLine)
})
afterAll(() => standIn[Symbol.dispose]())

/** The words after `skein` in a line for the shell, up to a pipe or redirection. */
function wordsOf(example: string): string[] {
  const [, line = ''] = /(?:^|[ (])skein ((?:"[^"]*"|'[^']*'|[^|>)])*)/.exec(example) ?? []
  return [...line.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(
    ([, ...forms]) => forms.find((word) => word !== undefined)!,
  )
}

describe.each(leaves.map((command) => [command.path, command] as const))('skein %s', (path, command) => {
  test('has examples, and each of them reaches its handler without a warning', async () => {
    expect(Object.keys(command.examples)).not.toEqual([])
    for (const [example, effect] of Object.entries(command.examples)) {
      const { handler, err } = await standIn.invoke(commandTable, wordsOf(example), true)
      expect({ example, handler: handler?.join(' '), err }).toEqual({ example, handler: path, err: '' })
      expect(effect).toMatch(/^[A-Z].*\.$/)
    }
  })
})

test('the examples of kubectl skein reach their handlers', async () => {
  for (const { name, load } of pluginTable) {
    const { command } = await load()
    for (const example of Object.keys((command as CommandModule).examples)) {
      const { handler, err } = await standIn.invoke(pluginTable, wordsOf(example), true)
      expect({ example, handler, err }).toEqual({ example, handler: [name], err: '' })
    }
  }
})

test('summaries are short, and fit into a list', () => {
  const summaries = commands.map((command) => command.summary())
  expect(summaries.filter((summary) => !/^[a-z].{0,109}$/.test(summary) || summary.endsWith('.'))).toEqual([])
})

test('no name or alias is used twice in one list', () => {
  for (const parent of [program, ...commands]) {
    const names = ['help', ...parent.commands.flatMap(namesOf)]
    expect(names).toEqual([...new Set(names)])
  }
})

test('the default subcommand of a group exists', async () => {
  for (const entry of commandTable) {
    const { command: group } = await entry.load()
    if (!('subcommands' in group)) continue
    expect([undefined, ...group.subcommands.map(({ name }) => name)]).toContain(group.defaultSubcommand)
  }
})
