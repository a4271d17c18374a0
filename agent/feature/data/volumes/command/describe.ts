import { askNode, type RunningNodeFlags } from '../../../../framework/command/running-node.ts'
import type { Subcommand } from '../../../../framework/command.ts'
import { describeVolumeCall } from '../rpc.ts'
import type { Place } from '../shared/place.ts'
import { pvcText, type VolumeSummary } from '../shared/summary.ts'
import { copyStateText, periodText, remainingText, snapshotsText, usageText } from '../shared/text.ts'
import { paragraphs, timeText, titledTable } from './text.ts'

export const describe: Subcommand<RunningNodeFlags> = {
  name: 'show',
  aliases: ['describe'],
  summary: 'show one volume with every place that may hold its data, and its problems',
  examples: { 'skein volumes show shop/data': 'See how far each copy is behind.' },
  declare(command) {
    command.argument('<volume>', 'NAMESPACE/PVC, or the name of a PV')
  },
  async run(flags, [volume = ''], context) {
    const summary = await askNode(flags, describeVolumeCall, { volume })
    context.print(context.output === 'json' ? JSON.stringify(summary) : descriptionText(summary))
    return 0
  },
}

export function descriptionText(volume: VolumeSummary): string {
  const { policy, mode, storageClass, diverged } = volume
  const facts = Object.entries({
    PVC: pvcText(volume),
    Volume: volume.name,
    Class: storageClass && storageClass !== mode ? `${storageClass} (${mode})` : mode,
    'Not mirrored': volume.notMirrored,
    State: volume.state,
    Used: usageText(volume) + snapshotsText(volume.snapshotBytes),
    Primary: volume.primary,
    Shared: volume.shared && 'with all servers of the site',
    'Moving to': volume.movingTo,
    Epoch: volume.epoch,
    'Copy interval': policy?.copies && periodText(policy.everySeconds),
    Failover: failoverText(volume),
    'Last backup': timeText(volume.lastBackup),
  }).flatMap(([name, value]) => (value ? `${`${name}:`.padEnd(16)}${value}` : []))
  const copies = volume.copies.map((copy) => [copy.node, copy.role, copyStateText(copy), timeText(copy.takenAt)])
  const versions = diverged.map(({ snapshot, node, keptAt }) => [snapshot, node, timeText(keptAt)])
  const version = diverged[0] && `${pvcText(volume)} --diverged ${diverged[0].snapshot}`
  return paragraphs([
    facts.join('\n'),
    titledTable('Copies:', ['NODE', 'ROLE', 'STATE', 'DATA AS OF'], copies),
    titledTable('Diverged versions:', ['VERSION', 'NODE', 'KEPT SINCE'], versions),
    titledTable(
      'Places that hold or may hold its data:',
      ['KIND', 'NODE', 'STATE', 'NAME', 'DATA AS OF'],
      (volume.places ?? []).map(placeRow),
    ),
    titledTable(
      'Earlier data of this PVC in the trash (see skein volumes undelete):',
      ['NAME', 'NODES', 'DELETED', 'PURGED IN'],
      (volume.deleted ?? []).map((one) => [
        one.name,
        one.nodes.join(),
        timeText(one.deletedAt),
        remainingText(one.remainingMs),
      ]),
    ),
    version
      ? `To read a version:   skein volumes clone ${version} --to NEW-PVC --node ${diverged[0]!.node}\nTo delete a version: skein volumes purge ${version}`
      : '',
    volume.problems.map((line) => `! ${line}`).join('\n'),
  ])
}

function failoverText({ policy, mode, lacksThirdVote }: VolumeSummary): string | undefined {
  if (lacksThirdVote) return 'manual, while there is no third vote'
  if (mode !== 'copied' || policy?.failover !== 'auto') return policy?.failover
  return policy.allowsLoss
    ? `auto, if at most ${periodText(policy.maxLossSeconds)} is lost`
    : 'manual, until the volume has a mirror'
}

function placeRow({ kind, node = '-', state, name, version, isVerifying, takenAtMs }: Place): string[] {
  const takenAt = takenAtMs === undefined ? undefined : new Date(takenAtMs).toISOString()
  return [kind, node, isVerifying ? 'verifying' : state, name ?? version?.name ?? '-', timeText(takenAt)]
}
