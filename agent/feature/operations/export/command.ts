import { writeYaml } from '../../../../api/codec/yaml/write.ts'
import { printResult } from '../../../framework/command/print-result.ts'
import { askNode, declareDataDirectory, type RunningNodeFlags } from '../../../framework/command/running-node.ts'
import type { CommandModule } from '../../../framework/command.ts'
import { exportCall } from './rpc.ts'

export const command: CommandModule<RunningNodeFlags & { secrets?: boolean }> = {
  description:
    'kubectl apply or Flux gives another cluster the same settings. Comments name the Secrets that are left out. Workloads and data are not included: use skein backup for them.',
  examples: {
    'skein export': 'Print the settings without any credentials.',
    'skein export --secrets': 'Also print the Secrets that the settings need.',
  },
  declare(command) {
    command.option('--secrets', 'include the Secrets, unencrypted')
    declareDataDirectory(command)
  },
  async run(flags, _args, context) {
    const { items, omitted } = await askNode(flags, exportCall, { withSecrets: flags.secrets === true })
    const text = [...omitted.map((one) => `# Not included: ${one}`), ...items.map((one) => `---\n${writeYaml(one)}`)]
    return printResult(context, { apiVersion: 'v1', kind: 'List', items, omitted }, text.join('\n'))
  },
}
