import { viewpoint } from '../../../framework/command/long-command.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import { readSecretText } from '../../../framework/command/secret-file.ts'
import { tableText } from '../../../framework/command/table-text.ts'
import type { CommandGroup, Subcommand } from '../../../framework/command.ts'
import { checkCall, type OidcStatus, statusCall } from './rpc.ts'

const status: Subcommand<RunningNodeFlags> = {
  name: 'status',
  summary: "fetch each provider's signing keys now, and show the result",
  examples: {
    'skein oidc status': 'Check that this node reaches the providers. The exit status is 1 if there is a problem.',
  },
  async run(flags, _args, context) {
    const result = await askNode(await viewpoint(flags, context), statusCall)
    printResult(context, result, statusText(result))
    return result.problems.length > 0 || result.issuers.some(({ problem }) => problem) ? 1 : 0
  },
}

const check: Subcommand<RunningNodeFlags> = {
  name: 'check',
  summary: 'show the user of an ID token, or why the token is refused',
  examples: { 'skein oidc check ./id-token': 'Find out why kubectl reports Unauthorized.' },
  declare(command) {
    command.argument('<file>', 'the file with the token, or - for standard input')
  },
  async run(flags, [path = ''], context) {
    const token = await readSecretText(path, 'the token')
    const user = await askNode(flags, checkCall, { token: tokenIn(token) })
    const text = `User: ${user.name}\nGroups: ${user.groups.join(', ')}`
    return printResult(context, user, text)
  },
}

export const command: CommandGroup = { declare: declareDataDirectory, subcommands: [status, check] }

/** Also accepts the JSON of a credential plugin or a token endpoint, a quoted token, and a header's value. */
export function tokenIn(text: string): string {
  const compact = text.replace(/\s/g, '')
  return /(?:^|"(?:id_)?token":)"([\w.-]+)"/.exec(compact)?.[1] ?? compact.replace(/^Bearer/i, '')
}

function statusText({ issuers, signIn, problems }: OidcStatus): string {
  if (issuers.length === 0)
    return (
      problems.join('\n') ||
      'No provider is configured. Add one to the ConfigMap kube-system/authentication-configuration.'
    )
  const rows = issuers.map(({ url, audiences, keyIds, problem }) => [
    url,
    audiences.join(','),
    String(keyIds.length),
    problem ?? 'ok',
  ])
  return [
    tableText(['ISSUER', 'AUDIENCES', 'KEYS', 'STATUS'], rows),
    '',
    `Dashboard sign-in: ${signIn.join(', ') || 'none'}`,
    ...problems,
  ].join('\n')
}
