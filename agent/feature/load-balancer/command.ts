import { choice } from '../../framework/command/choice.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { CommandModule } from '../../framework/command.ts'
import type { PoolList } from './rpc.ts'

export const command: CommandModule<RunningNodeFlags> = {
  declare(command) {
    command
      .addArgument(choice('action', ['add', 'list', 'enable']))
      .argument('[name]', 'add: of the pool')
      .argument('[addresses...]', 'add: ranges such as 192.168.1.240-192.168.1.250 or 192.168.1.240/28')
    declareDataDirectory(command)
  },
  async run(flags, [action, name, ...addresses], context) {
    const answer = await askNode<object>(flags, `pool-${action}`, { name, addresses })
    if (context.output === 'json') context.print(JSON.stringify(answer, undefined, 2))
    else if (action === 'list') context.print(listText(answer as PoolList))
    else if (action === 'add') context.print(`services of type LoadBalancer get addresses of the pool ${name}`)
    else context.print('IPAddressPool and L2Advertisement can be applied in the namespace metallb-system')
    return 0
  },
}

function listText({ pools, addresses }: PoolList): string {
  const ofPools = pools.map((pool) => [pool.name, pool.addresses.join(', '), pool.fault ?? 'good'])
  const used = addresses.map(({ address, pool = '-', services, node = '-' }) => [
    address,
    pool,
    services.join(', '),
    node,
  ])
  const first =
    pools.length === 0
      ? "no pools: services of type LoadBalancer have the nodes' addresses"
      : tableText(['POOL', 'ADDRESSES', 'STATE'], ofPools)
  return used.length === 0 ? first : `${first}\n\n${tableText(['ADDRESS', 'POOL', 'SERVICES', 'ANSWERED BY'], used)}`
}
