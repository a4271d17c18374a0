/** The part of a rotation of the disk key that the running node performs: see DESIGN.md. */
import { parseRecoveryKey } from '../../../../../mesh/identity/recovery-key.ts'
import { isOpen } from '../disk/mounting.ts'
import { assertQuickWipe, mountedReason, spaceObstacle } from '../disk/obstacles.ts'
import { previousKeysOf, wrap } from '../method/wrapping.ts'
import { nextKeyFolder } from '../state/disk-key.ts'
import type { Header, Slot } from '../state/header.ts'
import { clearOutcomes } from '../state/outcome.ts'
import { createKey, enrolAny, type KeyedHeader } from './changes.ts'
import { mountedFolders } from './coverage.ts'
import { candidatesFor, noHolderReason, shareOf } from './enrolment.ts'
import type { LockContext } from './needs.ts'

/**
 * Returns a new disk key, and a header in which every method has passed a trial with it. Until the caller writes that header,
 * all methods open the present key.
 */
export async function prepareRotation(
  context: LockContext,
  { header, diskKey }: KeyedHeader,
  recoveryText: string,
  wipes: boolean | undefined,
  store: (header: Header) => Promise<void>,
): Promise<KeyedHeader> {
  const { root } = context
  const { methods, directories } = header
  const recoveryKey = parseRecoveryKey(recoveryText)
  for (const directory of [root, ...directories].filter(isOpen)) {
    const obstacle = mountedFolders(root).map(mountedReason)[0] ?? (await spaceObstacle(directory))
    if (obstacle !== undefined) throw new Error(obstacle)
    if (wipes === undefined) assertQuickWipe(directory)
  }
  const next = await createKey(context, recoveryKey, nextKeyFolder(root))
  const { bootSeed } = next.header
  const interimSlots = header.slots
    .filter(({ holder }) => holder !== undefined)
    .map((slot) => ({ ...slot, bootSeed, wrapped: wrap(shareOf(next.header, next.diskKey, slot), diskKey) }))
  await store({ ...header, interimSlots: [...(header.interimSlots ?? []), ...interimSlots] })
  const slots: Slot[] = []
  for (const method of methods) {
    try {
      const candidates = candidatesFor(context, method, header.slots)
      if (candidates.length === 0) throw new Error(noHolderReason(method))
      slots.push(...(await enrolAny(context, next, candidates)))
    } catch (error) {
      throw new Error(`${(error as Error).message}; repair the method, or run skein lock remove ${method}`)
    }
  }
  await clearOutcomes(root)
  const previousKeys = [diskKey, ...previousKeysOf(header, diskKey)].map((key) => wrap(next.diskKey, key))
  return { ...next, header: { ...next.header, methods, slots, directories, wipes, previousKeys, isRotating: true } }
}
