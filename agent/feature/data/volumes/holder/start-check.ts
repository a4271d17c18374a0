/** A disk can go back in time, and so can the cluster. These steps keep a primary from serving older data than another holder has. */

import { modeOf } from '../../../../../api/object/volume-kind.ts'
import { askText, type Choice, waitText } from '../decision/choice.ts'
import { chooseAtStart, hasBetterPeer, isPrimaryChecked, rivalPeer } from './decisions.ts'
import type { HeldState } from './held-state.ts'

/** Throws while another holder has newer data, or may have. A mirror's image is not mounted yet, so it has no version. */
export async function checkStart(held: HeldState): Promise<void> {
  const { image, name, parts, volume } = held
  const { status, spec } = volume
  const isMirror = image.record.isLayered && modeOf(volume) === 'mirrored'
  // Running pods have outlived only the agent, unless they were started before a rollback was noticed. A mirror that is in use
  // needs its agent to fence.
  const isRunning = parts.users.isUsed(name) && (image.record.uncheckedEpoch === undefined || isMirror)
  if (status.populated && held.servedEpoch === undefined && !isRunning) {
    // A promotion that this node has just learned of is not stale, and must not wait for the dead primary to answer.
    const isPromoted = status.promotion !== undefined && image.record.primaryEpoch !== status.epoch
    const isChecked = image.record.uncheckedEpoch === undefined
    const possibleHolders = isChecked ? [] : (parts.possibleHolders?.() ?? [])
    const { reports, silent } = isPromoted && isChecked ? nobody : await held.hearOthers(possibleHolders)
    const later = reports.find((report) => report.epoch > status.epoch)
    if (later) throw new Error(`node ${later.node} knows of a later primary; waiting for the cluster's state`)
    const version = isMirror ? undefined : await held.hooks?.find((hooks) => hooks.version)?.version?.()
    const isAwaited = (node: string) => silent.includes(node) && parts.isKnown(node)
    const evidence = { volume: name, state: status, reports, possibleHolders, isAwaited }
    const givesWay = isMirror && hasBetterPeer(status, image.record, reports)
    const rival = isMirror && !givesWay && held.layer?.isDistrusted && rivalPeer(status, image.record, reports)
    const choice: Choice = rival
      ? { ask: [{ kind: 'mirror', node: rival, state: 'present' }] }
      : chooseAtStart(evidence, image.record, version)
    held.isWaiting = !('use' in choice)
    const pvc = `${spec.claim.namespace}/${spec.claim.name}`
    if (!('use' in choice)) {
      // Running pods continue while a holder is only absent, as after `skein recover`.
      const isOvertaken =
        'ask' in choice && choice.ask.some((place) => place.version && place.version.epoch >= (version?.epoch ?? 0))
      if (isOvertaken && parts.users.isUsed(name)) await held.killUsers()
      const reason = 'wait' in choice ? waitText(choice.wait) : askText(choice.ask, pvc)
      const keep = `skein volumes promote ${pvc} --to ${parts.nodeName} --force`
      throw new Error(`${reason}. To continue with the data on ${parts.nodeName} instead, run ${keep}`)
    }
    if (givesWay) await held.layer?.giveWay()
  }
  held.isWaiting = false
  await image.note({ uncheckedEpoch: undefined })
}

const nobody = { reports: [], silent: [] as string[] }

/** Another holder needs no check of its own once a checked primary serves the volume. Returns false while it waits for that. */
export async function checkFollower(held: HeldState): Promise<boolean> {
  const { role, image, volume } = held
  if (image.record.uncheckedEpoch === undefined || role === 'primary' || role === 'orphan') return true
  if (!isPrimaryChecked(volume.status, await held.askOthers())) return false
  await image.note({ uncheckedEpoch: undefined })
  return true
}
