import type { Command } from 'commander'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { removeWitnessCall, setWitnessCall, witnessStatusCall } from './rpc.ts'
import { install, start } from './server-commands.ts'

type SiteFlags = RunningNodeFlags & { site?: string }

function declareSite(command: Command): void {
  declareDataDirectory(command.option('--site <name>', 'the site, if the cluster has several'))
}

const set: Subcommand<SiteFlags> = {
  name: 'set',
  summary: 'test a witness from each server of a site, and use it',
  description: 'Without KEY, the key of the witness that responds now is trusted.',
  examples: {
    'skein witness set 192.168.1.9': 'Let a cluster of two survive the failure of either server.',
    'skein witness set 192.168.12.9 --site shop-12': "Let a shop's databases fail over while its line is down.",
  },
  declare: (command) => declareSite(command.argument('<address>', '[KEY@]HOST[:PORT] of the witness')),
  async run(flags, [address = ''], context) {
    const result = await askNode(flags, setWitnessCall, { address, site: flags.site })
    const { site, witness, servers } = result
    const lines = [
      `the site ${site} has the witness ${witness}, reached from ${servers.map(({ name }) => name).join(', ')}`,
      servers.length === 2
        ? 'skein status names it once both servers vote'
        : 'it is used only while there are exactly two servers',
    ]
    return printResult(context, result, lines.join('\n'))
  },
}

const remove: Subcommand<SiteFlags> = {
  name: 'remove',
  summary: "stop using a site's witness",
  examples: { 'skein witness remove': 'Return to one voter in a cluster of two.' },
  declare: declareSite,
  async run(flags, _args, context) {
    const result = await askNode(flags, removeWitnessCall, { site: flags.site })
    return printResult(context, result, `the site ${result.site} no longer has a witness`)
  },
}

const status: Subcommand<SiteFlags> = {
  name: 'status',
  summary: 'test each witness from the servers that use it',
  examples: { 'skein witness status': 'Check that both servers reach the witness.' },
  declare: (command) => declareDataDirectory(command.option('--site <name>', 'show only this site')),
  async run(flags, _args, context) {
    const witnesses = (await askNode(flags, witnessStatusCall)).filter(({ site }) => site === (flags.site ?? site))
    const rows = witnesses.flatMap(({ site, witness, servers }) =>
      servers.map(({ name, problem }) => [site, witness.split('@')[1]!, name, problem ?? 'reachable']),
    )
    const text =
      rows.length > 0
        ? tableText(['SITE', 'WITNESS', 'FROM', 'STATE'], rows)
        : `no site ${flags.site ? `named ${flags.site} ` : ''}has a witness: see skein witness set`
    return printResult(context, { witnesses }, text)
  },
}

export const command: CommandGroup = {
  description:
    'A witness is a third machine that decides which of two servers continues alone. It gets no keys and no data of a cluster.',
  subcommands: [install, start, set, status, remove],
}
