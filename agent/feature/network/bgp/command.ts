import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { readSecretLine } from '../../../framework/command/secret-file.ts'
import { CommandError, type CommandGroup, type Subcommand } from '../../../framework/command.ts'
import { addPeerCall, enableBgpCall, listSessionsCall, type NewPeer, removePeerCall } from './rpc.ts'
import { sessionsText } from './text.ts'

interface AddFlags
  extends RunningNodeFlags,
    Pick<NewPeer, 'bfd' | 'gracefulRestart' | 'multihop' | 'dualStack' | 'podClients' | 'importRoutes'> {
  asn: string
  peerAsn: string
  passwordFile?: string
  nodeSelector?: string[]
  pool?: string[]
  community?: string[]
}

const add: Subcommand<AddFlags> = {
  name: 'add',
  summary: 'connect the nodes to a router, and announce the pool addresses to it',
  description: 'This creates a BGPPeer and a BGPAdvertisement of that name in the namespace metallb-system.',
  examples: {
    'skein bgp add router 192.168.1.1 --asn 64512 --peer-asn 64513 --bfd --pool routed':
      'Announce the addresses of the pool routed from all nodes, with fast failover.',
  },
  declare(command) {
    command
      .argument('<name>', 'name of the peer')
      .argument('<address>', "the router's IPv4 or IPv6 address")
      .requiredOption('--asn <number>', 'AS number of the nodes')
      .requiredOption('--peer-asn <number>', 'AS number of the router')
      .option('--password-file <file>', 'file that contains the TCP MD5 password')
      .option('--bfd', 'detect failures within a second; the router must enable BFD too')
      .option('--graceful-restart', 'ask the router to keep the routes while the BGP daemon restarts')
      .option('--multihop', "the router is outside the nodes' own networks")
      .option('--dual-stack', 'announce IPv4 and IPv6 addresses over this session')
      .option('--node-selector <label...>', 'connect only the nodes with these labels, each as KEY=VALUE')
      .option('--pool <name...>', 'announce only these pools; by default all, also those that ARP serves')
      .option('--community <value...>', 'attach communities such as 64512:100 or large:64512:1:2')
      .option('--pod-clients <cidr...>', 'also announce the pod ranges, and let these networks connect to pods')
      .option('--import-routes <cidr...>', "install the router's routes that are within these private networks")
  },
  async run(flags, [name = '', address = ''], context) {
    const { bfd, gracefulRestart, multihop, dualStack, podClients, importRoutes } = flags
    const added = await askNode(flags, addPeerCall, {
      name,
      address,
      bfd,
      gracefulRestart,
      multihop,
      dualStack,
      podClients,
      importRoutes,
      asn: asNumber('--asn', flags.asn),
      peerAsn: asNumber('--peer-asn', flags.peerAsn),
      password:
        flags.passwordFile === undefined ? undefined : await readSecretLine(flags.passwordFile, '--password-file'),
      nodeLabels: flags.nodeSelector && Object.fromEntries(flags.nodeSelector.map(labelOf)),
      pools: flags.pool,
      communities: flags.community,
    })
    const warning = added.warning ? `\n! ${added.warning}` : ''
    return printResult(context, added, `the BGP peer ${name} was added: skein bgp list shows its sessions${warning}`)
  },
}

function asNumber(flag: string, text: string): number {
  if (/^[1-9]\d{0,9}$/.test(text) && Number(text) < 2 ** 32) return Number(text)
  throw new CommandError(`${flag} must be an AS number from 1 to 4294967295, such as 64512`)
}

function labelOf(text: string): string[] {
  if (/^[\w./-]+=[\w.-]*$/.test(text)) return text.split('=')
  throw new CommandError('--node-selector takes labels such as topology.kubernetes.io/zone=shop')
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the BGP sessions of all nodes, and their problems',
  examples: { 'skein bgp list': 'Show which sessions are established, and why the others are not.' },
  async run(flags, _args, context) {
    const listing = await askNode(flags, listSessionsCall, {})
    return printResult(context, listing, sessionsText(listing) || 'no BGP sessions: add a router with skein bgp add')
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  summary: 'close the sessions with a router, which withdraws all routes from it',
  examples: { 'skein bgp remove router': 'Remove the peer and the objects that were created with it.' },
  declare(command) {
    command.argument('<name>', 'name of the peer')
  },
  run: async (flags, [name = ''], context) =>
    printResult(context, await askNode(flags, removePeerCall, { name }), `the BGP peer ${name} was removed`),
}

const enable: Subcommand<RunningNodeFlags> = {
  name: 'enable',
  summary: 'enable BGP, and install the CRDs for BGP and for pools',
  description:
    "An administrator's first BGP object does this too, unless the CRDs already exist, as after a removed MetalLB. Existing BGPPeer objects become active.",
  examples: { 'skein bgp enable': 'Prepare the cluster for MetalLB manifests.' },
  run: async (flags, _args, context) =>
    printResult(
      context,
      await askNode(flags, enableBgpCall),
      'BGPPeer, BGPAdvertisement, BFDProfile and Community can be applied in the namespace metallb-system',
    ),
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [add, list, remove, enable] }
