import { periodText } from './text.ts'

/** The acknowledged writes that the new primary lacks. */
export type Loss =
  | { kind: 'nothing' }
  /** Whatever was written after this snapshot. `lagSeconds` bounds that period up to the copy's last contact with the primary. */
  | { kind: 'since-copy'; takenAtMs: number; lagSeconds?: number; since?: string }
  /** Whatever was written since the mirror was fenced. The time is absent if it is unknown. With `isWaived`, there may be no such writes. */
  | { kind: 'since-fencing'; since?: string; isWaived?: true }
  /** Whatever only other holders have. The waiting primary stays. */
  | { kind: 'other-holders' }
  /** Whatever is only in the folder that the PV of a local-path volume names now. */
  | { kind: 'other-folder' }

export interface PromotionPlan {
  from: string
  to: string
  /** The primary responds, so the volumes can be moved without loss. */
  isPrimaryRunning: boolean
  /** Only its agent responds. It can neither hand the volumes over nor stop the pods that write to them. */
  isHolderDown?: boolean
  /** The primary continues without its mirror and without quorum. */
  isAlone?: boolean
  /** The volumes of one pod are promoted together. */
  volumes: { name: string; pvc: string; loss: Loss }[]
  /** Changes if the volumes, their epochs or the kind of loss change. */
  digest: string
}

export function planText({ from, to, volumes, isAlone }: PromotionPlan): string {
  if (isAlone)
    return [
      `${to} will write to ${volumes.map(({ pvc }) => pvc).join(', ')} without waiting for the other server or for quorum.`,
      ...(from === to ? [] : [`${to} lacks whatever ${from} has written since they were last connected.`]),
      'Make sure that the other server is off. Otherwise both may write, and one of the two versions is set aside as diverged.',
    ].join('\n')
  const [{ pvc = '', loss = undefined } = {}] = volumes
  if (loss?.kind === 'other-holders')
    return `${pvc} continues with the data on ${to}, which may be old.\nA newer copy is kept as a diverged version, but a mirror may be overwritten.`
  if (loss?.kind === 'other-folder')
    return `${pvc} continues with the folder on ${to}, which lacks whatever is only on ${from}.\nNeither folder is changed.`
  const lines = [
    `The primary changes from ${from} to ${to}.`,
    ...volumes.map(({ pvc, loss }) => `${pvc} loses ${lossText(loss, from)}.`),
  ]
  if (volumes.some(({ loss }) => loss.kind !== 'nothing'))
    lines.push(`If ${from} returns with its data, it keeps those writes as a separate version.`)
  return lines.join('\n')
}

/** `since` is later than the snapshot if the volume was idle. */
export const lostAfter = ({ since, takenAtMs }: Extract<Loss, { kind: 'since-copy' }>): string =>
  since ?? `${new Date(takenAtMs).toISOString().slice(0, 19)}Z`

function lossText(loss: Loss, from: string): string {
  if (loss.kind === 'nothing') return 'no acknowledged write'
  if ('isWaived' in loss)
    return `all writes since the two servers lost contact: none if ${from} has been off since then, but it may have kept running`
  if (loss.kind !== 'since-copy')
    return `all writes since its mirror became outdated${'since' in loss ? ` at ${loss.since}` : ''}`
  const bound =
    loss.lagSeconds === undefined
      ? ''
      : ` (at most ${periodText(loss.lagSeconds)} of writes until the last contact with ${from})`
  return `all writes after ${lostAfter(loss)}${bound}`
}

/** What to do instead of a promotion while the primary runs. */
export function runningPrimaryText({ from, isHolderDown }: PromotionPlan): string {
  return isHolderDown
    ? `${from} is running without the feature volume-holder, and its pods may still be writing: see skein status there, or power it off.`
    : `${from} is running: kubectl drain ${from} moves the volume without loss.`
}
