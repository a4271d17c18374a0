import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { CommandError, type CommandGroup, type Subcommand } from '../../../framework/command.ts'
import { reportText } from './check/text.ts'
import { checkSitesCall, listSitesCall, markLostCall, renameSiteCall, setHomeCall, showSiteCall } from './rpc.ts'
import { detailsText, listText } from './text.ts'

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the sites with their nodes and voters',
  examples: { 'skein site list': 'Show which sites are reachable.' },
  async run(flags, _args, context) {
    const listing = await askNode(flags, listSitesCall)
    return printResult(context, listing, listText(listing, context.isTerminal))
  },
}

const show: Subcommand<RunningNodeFlags> = {
  name: 'show',
  summary: "show a site's settings and nodes",
  examples: { 'skein site show shop': 'Show which nodes of the site are down or cut off.' },
  declare: (command) => void command.argument('<name>', 'name of the site'),
  async run(flags, [name = ''], context) {
    const site = await askNode(flags, showSiteCall, { name })
    return printResult(context, site, detailsText(site, context.isTerminal))
  },
}

const check: Subcommand<RunningNodeFlags & { namespace?: string }> = {
  name: 'check',
  summary: 'report what would not survive a lost connection or a dead server',
  description: 'It changes nothing. The exit status is 1 if it finds a problem.',
  examples: { 'skein site check shop -n tills': 'Check one namespace in one site.' },
  declare(command) {
    command
      .argument('[name]', 'name of the site; all sites by default')
      .option('-n, --namespace <namespace>', 'report only on this namespace')
  },
  async run(flags, [name], context) {
    const sites = await askNode(flags, checkSitesCall, { name, namespace: flags.namespace })
    if (sites.length === 0) throw new CommandError(listText({ sites: [], current: true }))
    const ok = sites.every(({ cut, nodeFailure, nodeFailureDuringCut, standby = [] }) =>
      [...cut, ...nodeFailure, ...nodeFailureDuringCut, ...standby].every((one) => one.severity === 'note'),
    )
    printResult(context, { ok, sites }, sites.map(reportText).join('\n\n'))
    return ok ? 0 : 1
  },
}

const rename: Subcommand<RunningNodeFlags> = {
  name: 'rename',
  summary: 'rename a site, and keep its labels and settings',
  description:
    'Maintenance windows, bandwidth limits, DNS zones and overrides follow. If it is interrupted, run it again. ' +
    'SiteDeployments replace their pods in the site. Selectors that use the old name no longer match.',
  examples: { 'skein site rename site-server-1 office': 'Replace an automatic name.' },
  declare: (command) => void command.argument('<name>', 'name of the site').argument('<new-name>', 'its new name'),
  async run(flags, [from = '', to = ''], context) {
    await askNode(flags, renameSiteCall, { from, to })
    return printResult(context, { from, to }, `the site ${from} is now called ${to}`)
  },
}

const home: Subcommand<RunningNodeFlags & { none?: boolean }> = {
  name: 'home',
  summary: 'choose the site that gets as many voters as it can hold',
  description: 'If the home site holds most of the voters, the other sites have no quorum while it is unreachable.',
  examples: { 'skein site home office': 'Move the voters to this site.' },
  declare(command) {
    command
      .argument('[name]', 'name of the site')
      .option('--none', 'have no home site, and leave working voters where they are')
  },
  async run(flags, [name], context) {
    if ((name === undefined) !== (flags.none === true))
      throw new CommandError('give either the name of a site or --none', 2)
    const outlook = (await askNode(flags, setHomeCall, { name }))?.outlook
    const text =
      name === undefined ? 'there is no home site now' : `${name} is the home site${outlook ? `: ${outlook}` : ''}`
    return printResult(context, { home: name ?? null }, text)
  },
}

const lost: Subcommand<RunningNodeFlags> = {
  name: 'lost',
  summary: 'give up a cut-off site, so that its pods are replaced in other sites',
  description: 'If the site is still running, its pods run twice until it is reachable again.',
  examples: { 'skein site lost shop': 'Stop waiting for this site.' },
  declare: (command) => void command.argument('<name>', 'name of the site'),
  async preview(flags, [name = '']) {
    const { nodes } = await askNode(flags, showSiteCall, { name })
    return [
      `give up the site ${name}`,
      ...nodes.map((node) => `replace the pods of ${node.name}, even if they still run there`),
    ]
  },
  async run(flags, [name = ''], context) {
    await askNode(flags, markLostCall, { name })
    return printResult(context, { lost: name }, `the site ${name} counts as lost until it is reachable again`)
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, show, check, rename, home, lost],
  defaultSubcommand: 'list',
}
