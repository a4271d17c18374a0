/** Every command line that an earlier release accepted still reaches the same handler and sends the node the same request. */

import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Recorded, StandIn } from '../../test/fixtures/command-line/stand-in.ts'
import { type CommandEntry, usageStatus } from '../framework/command.ts'
import { runCommandLine } from './command-line.ts'
import { pluginTable } from './kubectl-plugin.ts'
import { commandTable } from './table.ts'

const tables = { skein: commandTable, 'kubectl skein': pluginTable }

let standIn: StandIn
beforeAll(() => {
  standIn = new StandIn(runCommandLine)
})
afterAll(() => standIn[Symbol.dispose]())

function recording(release: string): Recorded[] {
  const file = join(import.meta.dir, `../../test/fixtures/command-line/${release}.jsonl.gz`)
  const lines = Buffer.from(Bun.gunzipSync(readFileSync(file)))
    .toString()
    .trim()
    .split('\n')
  return lines.map((line) => JSON.parse(line))
}

/** The node refused these for a missing argument; now the command line does, with the status of a usage error. */
function lacksArgument({ command, verb, request }: Recorded): boolean {
  const body = Object(request?.body)
  if (command === 'pool' && verb === 'add') return body.addresses === undefined
  return command === 'publish' && (verb === 'add' || verb === 'remove') && body.object === undefined
}

/** The words that name this handler: the command's and the subcommand's names and aliases. */
async function wordsOfHandler(table: readonly CommandEntry[], [name, verb]: string[]): Promise<string[]> {
  const entry = table.find((each) => each.name === name)!
  const { command } = await entry.load()
  const subcommand = 'subcommands' in command ? command.subcommands.find((each) => each.name === verb) : undefined
  return [entry, ...(subcommand ? [subcommand] : [])].flatMap((each) => [each.name, ...(each.aliases ?? [])])
}

async function replay(recorded: Recorded): Promise<void> {
  const { program, command, verb, words } = recorded
  const now = await standIn.invoke(tables[program], words, program !== 'skein')
  const line = `${program} ${words.join(' ')}`
  // A command that needed a verb may have a default subcommand now.
  if (recorded.status === usageStatus && verb === undefined && now.handler?.length === 2) return
  const status = lacksArgument(recorded) && now.request === undefined ? usageStatus : recorded.status
  expect({ line, status: now.status, err: now.err }).toEqual({ line, status, err: now.err })
  if (status === usageStatus) return

  const isVerbArgument = now.handler!.length === 1
  const named = verb === undefined || isVerbArgument ? [command] : [command, verb]
  const handler = await wordsOfHandler(tables[program], now.handler!)
  expect({ line, handler }).toEqual({ line, handler: expect.arrayContaining(named) })

  // An earlier release sent the node some arguments that have no effect.
  const body = now.err.includes('has no effect')
    ? { ...Object(recorded.request?.body), ...Object(now.request?.body) }
    : now.request?.body
  expect({ line, path: now.request?.path, ...Object(body) }).toEqual({
    line,
    path: recorded.request?.path,
    ...Object(recorded.request?.body),
  })
  if (recorded.parsed === undefined) return
  expect({ line, ...now.parsed }).toMatchObject({ line, ...recorded.parsed })
}

describe.each(['1f97460b', 'af87cbf1'])('the command lines of release %s', (release) => {
  const byCommand = Map.groupBy(recording(release), ({ program, command }) => `${program} ${command}`)
  test.each([...byCommand.keys()])('%s', async (command) => {
    for (const recorded of byCommand.get(command)!) await replay(recorded)
  })
})
