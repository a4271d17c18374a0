/** Keeps a failed handover visible. It is noted with the image, because an event needs the cluster's quorum and soon expires. */
import { timestamp } from '../../../../../api/object/time.ts'
import { nameOf } from '../../../../control/object/meta.ts'
import type { Warning } from '../../../../framework/warning.ts'
import type { HeldVolume, HolderContext } from '../holder/plugin.ts'
import type { Group } from './plan.ts'
import type { Stay } from './sequence.ts'
import { volumeNotHandedOver } from './warnings.ts'

interface Note {
  atMs: number
  reason: string
}

/** Outlasts a weekend. */
const warnForMs = 3 * 86_400_000

export async function reportOutcome(context: HolderContext, { volumes }: Group, stay: Stay | undefined): Promise<void> {
  const failedHandover: Note | undefined =
    stay && !stay.isExpected ? { atMs: Date.now(), reason: stay.reason } : undefined
  for (const held of volumes.flatMap((volume) => context.held(nameOf(volume)) ?? [])) {
    if (stay) {
      context.log.info('a volume was not handed over', { volume: held.name, reason: stay.reason })
      const message = `The volume stays on ${context.nodeName}, which shuts down: ${stay.reason}`
      held.event(stay.isExpected ? 'Normal' : 'Warning', 'HandoverSkipped', message)
    }
    if (failedHandover || noteOf(held)) await held.image.note({ notes: { failedHandover } })
  }
}

const noteOf = ({ image }: HeldVolume): Note | undefined => image.record.notes?.failedHandover as Note | undefined

export function handoverWarnings({ allHeld, nodeName }: HolderContext, nowMs: number = Date.now()): Warning[] {
  return allHeld().flatMap((held) => {
    const [note, { spec, status }] = [noteOf(held), held.volume]
    if (!note || status.trashedAt || Math.abs(nowMs - note.atMs) > warnForMs) return []
    return volumeNotHandedOver(
      `${spec.claim.namespace}/${spec.claim.name}`,
      nodeName,
      timestamp(note.atMs),
      note.reason,
    )
  })
}
