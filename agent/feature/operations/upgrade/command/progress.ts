import { sizeText } from '../../../../../api/schema/size-text.ts'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { answered, isTransient, retrying } from '../../../../framework/command/long-command.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import { type CommandContext, CommandError } from '../../../../framework/command.ts'
import { type Overview, upgradeStatusCall } from '../model/rpc.ts'
import { titleOf } from '../shared/title.ts'

/** The command's node restarts too, and a release that hangs responds to nothing until its trial ends. */
const patienceMs = 65 * 60_000

function headline(upgrade: Overview): string {
  const { phase, message, nodes } = upgrade
  const done = nodes.filter((node) => node.phase === 'Done').length
  return `${printable(titleOf(upgrade))}: ${phase}, ${done}/${nodes.length} nodes; ${printable(message ?? '')}`
}

export function nodeTable({ nodes }: Overview): string {
  const rows = nodes.map(
    ({ name, site, role, version, isWindowOpen, isOnline, phase = 'Pending', receivedBytes, message }) => [
      name,
      site,
      role,
      version ?? '',
      isWindowOpen ? 'open' : 'closed',
      isOnline ? phase : `${phase} (offline)`,
      receivedBytes ? sizeText(receivedBytes) : '',
      message ?? '',
    ],
  )
  return tableText(['NODE', 'SITE', 'ROLE', 'VERSION', 'WINDOW', 'STATUS', 'RECEIVED', 'MESSAGE'], rows)
}

export function printOverview(upgrade: Overview | undefined, { output, print }: CommandContext): void {
  if (output === 'json') print(JSON.stringify({ upgrade }))
  else if (upgrade === undefined) print('There is no upgrade.')
  else {
    print(`${headline(upgrade)}\n\n${nodeTable(upgrade)}`)
    if (upgrade.snapshot) print(`\nBackup from before the upgrade: ${upgrade.snapshot}`)
    if (upgrade.confirmsAt) print(`"skein upgrade rollback" works until ${upgrade.confirmsAt}.`)
    if (upgrade.confirmsAt)
      print('Then the pods of protected and mirrored volumes that release 0.6 created restart once.')
    if (upgrade.phase === 'Failed') print('Continue with skein upgrade resume, rollback or abort.')
  }
}

/** Prints each step until the rollout stops. Returns the exit status. */
export async function follow(flags: RunningNodeFlags, context: CommandContext, started?: Overview): Promise<number> {
  let upgrade = started ?? (await askNode(flags, upgradeStatusCall)).upgrade
  for (let printed = ''; upgrade?.phase === 'Progressing';) {
    if (context.output === 'text' && headline(upgrade) !== printed) context.print(headline(upgrade))
    printed = headline(upgrade)
    await Bun.sleep(flags.remote ? 3000 : 1000)
    upgrade = await nextOverview(flags, context)
  }
  printOverview(upgrade, context)
  return ['Upgraded', 'Confirmed', 'RolledBack'].includes(upgrade?.phase ?? '') ? 0 : 1
}

async function nextOverview(flags: RunningNodeFlags, context: CommandContext): Promise<Overview | undefined> {
  let refusals = 0
  // A starting node may refuse briefly.
  const mayPass = (error: unknown): boolean => isTransient(error) || ++refusals < 20
  try {
    return (await retrying(patienceMs, context, () => answered(askNode(flags, upgradeStatusCall)), mayPass)).upgrade
  } catch (error) {
    throw new CommandError(`${(error as Error).message}. The rollout was not stopped: see kubectl get upgrade`)
  }
}
