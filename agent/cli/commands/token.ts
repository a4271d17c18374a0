import { type ListedToken, listTokensCall, revokeTokenCall } from '../../cluster/rpc.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../framework/command/running-node.ts'
import { tableText } from '../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../framework/command.ts'
import { declareTokenFlags, requestToken, type TokenFlags } from './token-flags.ts'

const add: Subcommand<RunningNodeFlags & TokenFlags> = {
  name: 'add',
  aliases: ['create'],
  summary: 'create a join token and print it',
  description: 'The token is a secret and is printed only once. Give it to skein install --join on the new server.',
  examples: {
    'skein token add': 'Create a token that one node can use within 24 hours.',
    'skein token add --ttl 7d --uses 10': 'Create a token that ten nodes can use within a week.',
    'skein token add --edge --site shop-12':
      'Create a token for a server in shop-12 that may see only the Secrets of its own pods.',
  },
  declare: (command) => declareTokenFlags(command, 1),
  async run(flags, _args, context) {
    const { token, warning } = await requestToken(flags)
    // A script may capture both output streams as the token.
    if (warning && context.isTerminal) context.log.warn(warning)
    context.print(context.output === 'json' ? JSON.stringify({ token }) : token)
    return 0
  },
}

const list: Subcommand<RunningNodeFlags> = {
  name: 'list',
  summary: 'list the join tokens, with their expiry and use count',
  examples: { 'skein token list': 'Show which tokens are still valid.' },
  async run(flags, _args, context) {
    const tokens = await askNode(flags, listTokensCall)
    context.print(context.output === 'json' ? JSON.stringify(tokens, undefined, 2) : tokensText(tokens))
    return 0
  },
}

const remove: Subcommand<RunningNodeFlags> = {
  name: 'remove',
  aliases: ['revoke'],
  summary: 'revoke a join token',
  description: 'Nodes that have already joined with the token stay in the cluster.',
  examples: { 'skein token remove 3f9a1c0b7d2e': 'Revoke the token with this ID.' },
  declare(command) {
    command.argument('<id>', 'ID of the token, as skein token list shows it')
  },
  async run(flags, [id = ''], context) {
    const token = await askNode(flags, revokeTokenCall, { id })
    context.print(context.output === 'json' ? JSON.stringify(token) : `token ${token.id} was revoked`)
    return 0
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [add, list, remove] }

function tokensText(tokens: ListedToken[]): string {
  const rows = tokens.map(({ id, expires, uses, maxUses, fault, role, site }) => [
    id,
    expires,
    `${uses} of ${maxUses}`,
    fault || (role === 'edge' ? `good, for edge nodes${site ? ` in ${site}` : ''}` : 'good'),
  ])
  return tableText(['ID', 'EXPIRES', 'USED', 'STATE'], rows)
}
