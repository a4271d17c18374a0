import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { addPoolCall, enablePoolsCall, listPoolsCall, type PoolList, removePoolCall } from './rpc.ts'

const add: Subcommand<RunningNodeFlags & { site?: string }> = {
  name: 'add',
  summary: 'add a pool of addresses for LoadBalancer Services',
  description: 'This creates an IPAddressPool and an L2Advertisement of that name in the namespace metallb-system.',
  examples: {
    'skein pool add shop 192.168.1.240-192.168.1.250':
      'Assign these unused addresses of the local network to Services.',
  },
  declare(command) {
    command
      .argument('<name>', 'name of the pool')
      .argument('<addresses...>', 'ranges such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28')
      .option('--site <name>', 'use the pool only for the protected namespaces of this site')
  },
  async run(flags, [name = '', ...addresses], context) {
    const pool = await askNode(flags, addPoolCall, { name, addresses, site: flags.site })
    const text = `Services of type LoadBalancer${pool.site ? ` in the protected namespaces of ${pool.site}` : ''} now get addresses from the pool ${name}`
    context.print(context.output === 'json' ? JSON.stringify(pool, undefined, 2) : text)
    return 0
  },
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the pools, the assigned addresses, the node that announces each address, and whether it serves',
  examples: { 'skein pool list': 'Show which Service has which address.' },
  async run(flags, _args, context) {
    const listing = await askNode(flags, listPoolsCall)
    context.print(context.output === 'json' ? JSON.stringify(listing, undefined, 2) : listText(listing))
    return 0
  },
}

const remove: Subcommand<RunningNodeFlags & { force?: boolean }> = {
  name: 'remove',
  summary: 'remove a pool and its L2Advertisement',
  examples: { 'skein pool remove shop': 'Remove the pool shop, if no Service uses it.' },
  declare(command) {
    command.argument('<name>', 'name of the pool').option('--force', 'remove it even if Services use its addresses')
  },
  async run(flags, [name = ''], context) {
    const removed = await askNode(flags, removePoolCall, { name, force: flags.force })
    context.print(context.output === 'json' ? JSON.stringify(removed) : `the pool ${name} was removed`)
    return 0
  },
}

const enable: Subcommand<RunningNodeFlags> = {
  name: 'enable',
  summary: 'install the IPAddressPool and L2Advertisement CRDs',
  description:
    "An administrator's first pool installs them too. Run this before a user who may not create CRDs applies a pool.",
  examples: { 'skein pool enable': 'Prepare the cluster for MetalLB manifests.' },
  async run(flags, _args, context) {
    const result = await askNode(flags, enablePoolsCall)
    const text = 'IPAddressPool and L2Advertisement can be applied in the namespace metallb-system'
    context.print(context.output === 'json' ? JSON.stringify(result, undefined, 2) : text)
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [add, list, remove, enable] }

function listText({ pools, addresses }: PoolList): string {
  const ofPools = pools.map((pool) => [pool.name, pool.addresses.join(', '), pool.fault ?? 'good'])
  const used = addresses.map(
    ({ address, pool = '-', services, isRouted, node = isRouted ? 'BGP' : '-', state = 'unknown' }) => [
      address,
      pool,
      services.join(', '),
      state,
      // Scripts read the node from the last column.
      node,
    ],
  )
  const first =
    pools.length === 0
      ? "no pools: Services of type LoadBalancer use the nodes' addresses"
      : tableText(['POOL', 'ADDRESSES', 'STATE'], ofPools)
  return used.length === 0
    ? first
    : `${first}\n\n${tableText(['ADDRESS', 'POOL', 'SERVICES', 'STATE', 'ANNOUNCED BY'], used)}`
}
