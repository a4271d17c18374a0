/** The question before a command destroys something. */
import { createInterface } from 'node:readline'
import { printable } from '../../../mesh/logger/printable.ts'
import { type CommandContext, CommandError } from '../command.ts'
import { printResult } from './print-result.ts'
import type { RemoteTarget } from './remote-call.ts'

interface Targeted {
  remote?: RemoteTarget
}

async function targetLines({ remote }: Targeted): Promise<string[]> {
  const cluster = remote && !remote.isSocket ? [`Cluster: ${(await remote.connection()).name}`] : []
  return [...cluster, ...(remote?.node ? [`Node: ${remote.node}`] : [])]
}

const textOf = (lines: string[]): string => lines.map(printable).join('\n')
const listOf = (effects: string[]): string[] => effects.map((effect) => `  - ${effect}`)

/**
 * Names the cluster and asks on standard error. Throws CommandError unless standard input says yes. Most commands
 * declare a `preview` instead; this is for those that apply the very plan that they have shown.
 */
export async function confirm(flags: Targeted, question: string, effects: string[] = []): Promise<void> {
  const list = effects.length === 0 ? [] : ['This will:', ...listOf(effects)]
  process.stderr.write(textOf([...list, ...(await targetLines(flags)), `${question} [y/N] `]))
  const lines = createInterface({ input: process.stdin })
  // Unlike `question`, the iterator also finishes at the end of the input.
  const { value = '' } = await lines[Symbol.asyncIterator]().next()
  lines.close()
  if (!/^y(es)?$/i.test(value.trim())) throw new CommandError('nothing was changed: to continue, answer y or add --yes')
}

export async function printDryRun(flags: Targeted, effects: string[], context: CommandContext): Promise<0> {
  const list = effects.length === 0 ? ['This would destroy nothing.'] : ['This would:', ...listOf(effects)]
  const text = textOf([...list, ...(await targetLines(flags)), 'Nothing was changed (dry run).'])
  return printResult(context, { dryRun: true, effects }, text)
}
