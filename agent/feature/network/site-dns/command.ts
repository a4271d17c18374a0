import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { readSecretText } from '../../../framework/command/secret-file.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import { CommandError, type CommandGroup, type Subcommand, usageStatus } from '../../../framework/command.ts'
import { addCall, listCall, removeCall, type ZonePlace } from './rpc.ts'
import { type ZoneReport, zoneState } from './shared/report.ts'

const zoneHelp = 'name of the DNS zone, or local for mDNS'
const placeText = ({ zone, site }: ZonePlace) => `the zone ${zone} in ${site === '*' ? 'all sites' : `site ${site}`}`

function listingText(zones: ZoneReport[]): string {
  if (zones.length === 0) return 'there is no DNS zone: add one with skein dns add'
  const zoneRows = zones.map((one) => [one.zone, one.site, one.server ?? 'mDNS', one.node ?? '-', zoneState(one)])
  const nameRows = zones.flatMap(({ site, names }) =>
    names.map(({ name, resource, targets, state, message }) => [
      name,
      site,
      resource,
      targets.join() || '-',
      message ? `${state}: ${message}` : state,
    ]),
  )
  const names =
    nameRows.length > 0
      ? tableText(['NAME', 'SITE', 'OBJECT', 'TARGETS', 'STATE'], nameRows.sort())
      : 'no names are reported'
  return `${tableText(['ZONE', 'SITE', 'SERVER', 'NODE', 'STATE'], zoneRows)}\n\n${names}`
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the zones and the state of each name',
  examples: { 'skein dns list': 'Show which names each site publishes, and why others are missing.' },
  async run(flags, _args, context) {
    const zones = await askNode(flags, listCall)
    return printResult(context, { zones }, listingText(zones))
  },
}

type AddFlags = Partial<
  Record<'site' | 'server' | 'keyFile' | 'ownerId' | 'txtPrefix' | 'namespaces' | 'allowNames' | 'addresses', string>
>

const add: Subcommand<RunningNodeFlags & AddFlags & { check: boolean }> = {
  name: 'add',
  summary: 'publish the host names in a zone, or change its settings',
  description: 'A node of the site first checks that the key may transfer and update the zone.',
  examples: {
    'skein dns add shop.example.com --server 192.168.1.1 --key-file skein.key':
      "Keep records in this site's DNS server.",
    'skein dns add local': 'Answer for names such as photos.local by mDNS.',
  },
  declare(command) {
    command
      .argument('<zone>', zoneHelp)
      .option('--site <name>', "site of the DNS server; by default this node's site, and all sites for local")
      .option('--server <host>', "the zone's primary server, as HOST or HOST:PORT")
      .option('--key-file <file>', 'TSIG key as tsig-keygen writes it; - reads standard input')
      .option('--namespaces <names>', "namespaces that may publish names, separated by commas; by default '*'")
      .option('--allow-names <names>', 'reserved names that may be published, separated by commas')
      .option('--addresses <which>', 'addresses to publish: site (the default), public or all')
      .option('--owner-id <id>', "ExternalDNS's --txt-owner-id, to take over its records")
      .option('--txt-prefix <prefix>', "ExternalDNS's --txt-prefix")
      .option('--no-check', 'store the settings without contacting the DNS server')
  },
  async run(flags, [zone = ''], context) {
    const { site, server, namespaces, addresses, keyFile } = flags
    if (flags.remote && (site ?? flags.remote.node) === undefined && !/^local\.?$/i.test(zone))
      throw new CommandError('this machine belongs to no site: name one with --site', usageStatus)
    const place = await askNode(flags, addCall, {
      zone,
      site,
      server,
      namespaces,
      addresses,
      key: keyFile === undefined ? undefined : (await readSecretText(keyFile, '--key-file')).trim(),
      'owner-id': flags.ownerId,
      'txt-prefix': flags.txtPrefix,
      'allow-names': flags.allowNames,
      skipsCheck: !flags.check,
    })
    return printResult(context, place, `publishing names of ${placeText(place)}: skein dns list shows them`)
  },
}

const remove: Subcommand<RunningNodeFlags & { site?: string; keepRecords?: boolean }> = {
  name: 'remove',
  summary: "delete Skein's records in a zone and stop publishing",
  examples: { 'skein dns remove shop.example.com': 'Delete the records, and then the stored key.' },
  declare(command) {
    command
      .argument('<zone>', zoneHelp)
      .option('--site <name>', 'the site, if several have this zone')
      .option('--keep-records', 'leave the records in the DNS server; use it if the server or the site is gone')
  },
  async run(flags, [zone = ''], context) {
    const result = await askNode(flags, removeCall, {
      zone,
      site: flags.site,
      keepsRecords: flags.keepRecords === true,
    })
    const place = placeText(result)
    return printResult(
      context,
      result,
      result.isRemoving
        ? `removing ${place}: skein dns list shows it until its records are deleted`
        : `removed ${place}`,
    )
  },
}

export const command: CommandGroup = {
  declare: declareDataDirectory,
  subcommands: [list, add, remove],
  defaultSubcommand: 'list',
}
