import { printable } from '../../../../mesh/logger/printable.ts'
import { resetLogCall } from '../../../cluster/recovery/rpc.ts'
import { resultsTable } from '../../../framework/command/check-table.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, atNode, nodeLines, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { declareWait } from '../../../framework/command/standard-flags.ts'
import { parseTime, timeForms } from '../../../framework/command/time.ts'
import { CommandError, type Subcommand, usageStatus } from '../../../framework/command.ts'
import { textLine } from '../../../framework/logging/text.ts'
import { agentLogCall, checkHostCall, nodeStatusCall, restartCall } from './rpc.ts'

const nameArgument = ['[name]', 'name of the node (default: the node on this machine)'] as const

function targetOf(flags: RunningNodeFlags, name = flags.remote?.node): RunningNodeFlags {
  if (name === undefined && !flags.remote) return flags
  if (!name || (flags.remote?.node ?? name) !== name)
    throw new CommandError('name one node: see skein node list', usageStatus)
  return atNode(flags, name)
}

const logs: Subcommand<RunningNodeFlags & { since?: string; tail?: string; follow?: boolean }> = {
  name: 'logs',
  summary: "show the log of a node's agent",
  description: 'For a node that is down, use skein why node/NAME.',
  examples: { 'skein node logs shop-2 --since 2h': 'Show what the agent has logged in the last two hours.' },
  declare(command) {
    command
      .argument(...nameArgument)
      .option('--since <time>', `only later lines: ${timeForms}`)
      .option('--tail <lines>', 'only this many lines (default: 200, or all with --since)')
      .option('-f, --follow', 'keep printing new lines until interrupted')
  },
  async run(flags, [name], context) {
    const { since, tail = since === undefined ? '200' : undefined, follow } = flags
    if (tail !== undefined && !/^\d{1,9}$/.test(tail))
      throw new CommandError(`--tail ${tail}: expected a number`, usageStatus)
    const ageMs = since === undefined ? undefined : Date.now() - (parseTime(since, new Date()) ?? Number.NaN)
    if (Number.isNaN(ageMs)) throw new CommandError(`--since ${since}: expected ${timeForms}`, usageStatus)
    const request = { ageMs, follow, lines: tail === undefined ? undefined : Number(tail) }
    for await (const line of nodeLines(targetOf(flags, name), agentLogCall, request))
      context.print(shownLine(line, context.output === 'json'))
    return 0
  },
}

/** The lines of systemd and of a crash are not JSON. */
function shownLine(line: string, isJson: boolean): string {
  try {
    const day = JSON.parse(line).time.slice(0, 10)
    return isJson ? line : printable(`${day} ${textLine(line, false).trimEnd()}`)
  } catch {
    return isJson ? JSON.stringify({ message: line }) : printable(line)
  }
}

const check: Subcommand<RunningNodeFlags> = {
  name: 'check',
  summary: 'run skein check on a node',
  description: 'The exit status is 1 if a check fails.',
  examples: { 'skein node check shop-2': "Check that server's kernel, disk and firewall." },
  declare: (command) => void command.argument(...nameArgument),
  async run(flags, [name], context) {
    const findings = await askNode(targetOf(flags, name), checkHostCall)
    printResult(context, findings, resultsTable(findings, context.color))
    return findings.some(({ state }) => state === 'fail') ? 1 : 0
  },
}

const maxRestartMs = 5 * 60_000

const restart: Subcommand<RunningNodeFlags & { force?: boolean; wait?: boolean }> = {
  name: 'restart',
  summary: "restart a node's agent, while its pods keep running",
  examples: { 'skein node restart shop-2': 'Restart the agent, and wait until the node is ready.' },
  declare(command) {
    command.argument(...nameArgument).option('--force', 'also if the configuration has changed since the agent started')
    declareWait(command, 'the node is ready', 'yes')
  },
  async run(flags, [name], context) {
    const target = targetOf(flags, name)
    const node = target.remote?.node ?? 'this node'
    const { startedAt } = await askNode(target, restartCall, { force: flags.force })
    if (flags.wait === false) return printResult(context, { ready: false }, `${node} is restarting`)
    for (const endMs = performance.now() + maxRestartMs; performance.now() < endMs;) {
      await Bun.sleep(3000)
      // The connection may go through the node that restarts.
      const status = await askNode(target, nodeStatusCall).catch(() => undefined)
      if (status?.ready && status.startedAt !== startedAt)
        return printResult(context, { ready: true }, `${node} has restarted, and is ready`)
    }
    throw new CommandError(`${node} is not ready ${maxRestartMs / 60_000} minutes after its restart: see skein health`)
  },
}

const resetLog: Subcommand<RunningNodeFlags> = {
  name: 'reset-log',
  summary: 'make a full peer download the cluster state again',
  description:
    'The agent restarts, and its pods keep running. It sets its log aside only after the other voters have committed a write without it.',
  examples: { 'skein node reset-log server-2': 'Replace the log of server-2, and wait until the node is ready.' },
  declare: (command) => void command.argument(...nameArgument),
  async run(flags, args, context) {
    await askNode(targetOf(flags, args[0]), resetLogCall)
    return restart.run(flags, args, context)
  },
}

export const subcommands = [logs, check, restart, resetLog]
