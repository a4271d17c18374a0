/** The part of `skein backup schedule` that concerns volumes. */

import { sizeText } from '../../../../../../api/schema/size-text.ts'
import { askNode, type RunningNodeFlags } from '../../../../../framework/command/running-node.ts'
import { CommandError } from '../../../../../framework/command.ts'
import { type VolumeSchedule, volumeScheduleCall } from '../model/rpc.ts'

/** Undefined if volume backups have never been configured. */
export async function scheduleVolumes(
  flags: RunningNodeFlags & { volumes?: boolean; volumeRate?: string },
): Promise<VolumeSchedule | undefined> {
  const changes = { enabled: flags.volumes?.toString(), rate: flags.volumeRate }
  try {
    const schedule = await askNode(flags, volumeScheduleCall, changes)
    return (schedule.enabled ?? schedule.rate) === undefined ? undefined : schedule
  } catch (error) {
    // A node that is starting still shows the schedule of its snapshots.
    if (error instanceof CommandError && (changes.enabled ?? changes.rate) === undefined) return undefined
    throw error
  }
}

export function volumeScheduleLines(schedule: VolumeSchedule | undefined): string[] {
  if (schedule === undefined) return []
  const { enabled, rate, problems } = schedule
  const limit = rate === undefined ? '' : `; each node uploads at most ${sizeText(rate)} per second`
  const which = enabled === undefined ? 'only the replicated volumes of protected namespaces' : 'volumes'
  return [
    `${which} are ${enabled === false ? 'not ' : ''}backed up with each cluster backup${limit}`,
    ...problems.map((problem) => `! ${problem}`),
  ]
}
