import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { type CommandContext, CommandError, type CommandGroup, type Subcommand } from '../../../framework/command.ts'
import { listCall, setCall } from './rpc.ts'
import type { SiteRules } from './shared/rules.ts'

function print(context: CommandContext, sites: SiteRules[]): 0 {
  const rows = sites.map(({ site, download, upload, hours }) => [
    site,
    ...[download, upload, hours].map((values) => values.join('; ') || '-'),
  ])
  const text = rows.length === 0 ? 'no site has a limit' : tableText(['SITE', 'DOWNLOAD', 'UPLOAD', 'HOURS'], rows)
  return printResult(context, { sites }, text)
}

const siteHelp = "name of the site, or '*' for all sites without a value of their own"

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: "list each site's rates and hours",
  examples: { 'skein bandwidth list': 'Show the limits, in bytes per second.' },
  run: async (flags, _args, context) => print(context, await askNode(flags, listCall)),
}

const set: Subcommand<RunningNodeFlags & { download?: string; upload?: string; hours?: string[] }> = {
  name: 'set',
  summary: "set a site's rates or hours",
  description: 'The nodes of a site share its rates. A new rate also applies to running transfers.',
  examples: {
    'skein bandwidth set shop --download 500k --upload 100k': 'Use at most 4 Mbit/s down and 0.8 Mbit/s up.',
    'skein bandwidth set shop --hours "daily 22:00-06:00 Europe/Berlin"': 'Run background transfers at night.',
  },
  declare(command) {
    command
      .argument('<site>', siteHelp)
      .option('--download <rate>', 'bytes per second into the site, such as 500k, or none')
      .option('--upload <rate>', 'bytes per second out of the site, such as 100k, or none')
      .option(
        '--hours <hours>',
        'days, times and time zone, or always; can be repeated',
        (value: string, earlier: string[] = []) => [...earlier, value],
      )
  },
  async run(flags, [site = ''], context) {
    const { hours } = flags
    const [download, upload] = [flags.download, flags.upload].map((rate) => (rate === undefined ? undefined : [rate]))
    if (!download && !upload && !hours) throw new CommandError('give --download, --upload or --hours', 2)
    if (hours?.some((text) => text !== 'always' && text.trim().split(/\s+/).length !== 3))
      throw new CommandError(
        '--hours: expected always, or days, times and a time zone, such as "daily 22:00-06:00 Europe/Berlin"',
        2,
      )
    return print(context, await askNode(flags, setCall, { site, download, upload, hours }))
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  summary: "remove a site's rates and hours",
  examples: { 'skein bandwidth remove shop': 'Go back to the values for all sites.' },
  declare: (command) => void command.argument('<site>', siteHelp),
  run: async (flags, [site = ''], context) =>
    print(context, await askNode(flags, setCall, { site, download: [], upload: [], hours: [] })),
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, set, remove],
  defaultSubcommand: 'list',
}
