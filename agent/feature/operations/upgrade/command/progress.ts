import { sizeText } from '../../../../../api/schema/size-text.ts'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import type { CommandContext } from '../../../../framework/command.ts'
import { type Overview, upgradeStatusCall } from '../model/rpc.ts'

/** This node restarts too, and a release that hangs responds to nothing until its trial ends. */
const patienceMs = 65 * 60_000

function headline({ version, phase, message, nodes }: Overview): string {
  const done = nodes.filter((node) => node.phase === 'Done').length
  return `Upgrade to ${version}: ${phase}, ${done}/${nodes.length} nodes; ${printable(message ?? '')}`
}

export function nodeTable({ nodes }: Overview): string {
  const rows = nodes.map(({ name, site, role, isWindowOpen, isOnline, phase = 'Pending', receivedBytes, message }) => [
    name,
    site,
    role,
    isWindowOpen ? 'open' : 'closed',
    isOnline ? phase : `${phase} (offline)`,
    receivedBytes ? sizeText(receivedBytes) : '',
    message ?? '',
  ])
  return tableText(['NODE', 'SITE', 'ROLE', 'WINDOW', 'STATUS', 'RECEIVED', 'MESSAGE'], rows)
}

export function printOverview(upgrade: Overview | undefined, { output, print }: CommandContext): void {
  if (output === 'json') print(JSON.stringify({ upgrade }))
  else if (upgrade === undefined) print('There is no upgrade.')
  else {
    print(`${headline(upgrade)}\n\n${nodeTable(upgrade)}`)
    if (upgrade.snapshot) print(`\nSnapshot from before the upgrade: ${upgrade.snapshot}`)
    if (upgrade.confirmsAt) print(`"skein upgrade rollback" works until ${upgrade.confirmsAt}.`)
    if (upgrade.phase === 'Failed') print('Continue with skein upgrade resume, rollback or abort.')
  }
}

/** Prints each step until the rollout stops. Returns the exit status. */
export async function follow(flags: RunningNodeFlags, context: CommandContext): Promise<number> {
  let { upgrade } = await askNode(flags, upgradeStatusCall)
  let heardMs = performance.now()
  for (let printed = ''; upgrade?.phase === 'Progressing'; ) {
    if (context.output === 'text' && headline(upgrade) !== printed) context.print(headline(upgrade))
    printed = headline(upgrade)
    await Bun.sleep(1000)
    try {
      upgrade = (await askNode(flags, upgradeStatusCall)).upgrade
      heardMs = performance.now()
    } catch (error) {
      if (performance.now() - heardMs > patienceMs) throw error
    }
  }
  printOverview(upgrade, context)
  return ['Upgraded', 'Confirmed', 'RolledBack'].includes(upgrade?.phase ?? '') ? 0 : 1
}
