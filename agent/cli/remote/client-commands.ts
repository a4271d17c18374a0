import { type DeclaredCommand, isTargetFlag } from '../../framework/command/command-tree.ts'
import { CommandError, usageStatus } from '../../framework/command.ts'

const needsNoNode = [
  'completion',
  'connect up',
  'login add',
  'login credential',
  'login tunnel',
  'logout',
  'version',
  'volumes backup-password',
]

const alternatives: Record<string, string> = {
  kubectl: 'install kubectl itself, and run skein login if you use a profile',
  helm: 'install Helm itself, and run skein login if you use a profile',
}

/** The client for laptops knows all commands, so that it can say why one of them does not work there. */
export function refuseOnClient(command: DeclaredCommand): void {
  const { path, options } = command
  if (!options.some(isTargetFlag) && !needsNoNode.includes(path)) {
    const advice = alternatives[path] ?? 'run it on the server, with the full skein executable for Linux'
    throw new CommandError(`skein ${path} is not part of this client: ${advice}`, usageStatus)
  }
  if (command.getOptionValueSource('dataDir') === 'cli')
    throw new CommandError('this client has no node of its own: use --kubeconfig instead of --data-dir', usageStatus)
}
