/** Why a server that is alive cannot run its pods. ../yield/DESIGN.md describes what follows. Pure. */
import { diskFaultAfterMs, guardTickMs } from '../../../../control/object/failover-timing.ts'
import type { Fault } from '../../../../control/object/fencing.ts'

/** What the feature `yield` tells the guard. A guard of another release may read it, so add only optional fields. */
export interface YieldOrder {
  /** The folder of the volumes' images, whose disk the guard probes. */
  images: string
  /** It expires, because only a running agent can see its end. */
  nodeFault?: { reason: string; untilMs: number } | undefined
  /** The servers whose yield the site log has accepted. They get no grant while they report a fault. */
  accepted: string[]
}

export interface DiskSample {
  /** The error code with which the last probe ended. */
  error?: string | undefined
  /** A probe is under way. */
  isWaiting: boolean
  /** Changes whenever the disk completes a request of any process. */
  progress: number
}

export interface DiskState {
  atMs: number
  progress: number
  /** For how long the disk has failed or hung without interruption. */
  faultyMs: number
}

/** A disk that completes anything is only slow. Time in which the guard itself did not run proves nothing. */
export function nextDiskState(before: DiskState | undefined, sample: DiskSample, atMs: number): DiskState {
  const { error, isWaiting, progress } = sample
  const isFaulty = error !== undefined || (isWaiting && progress === before?.progress)
  if (!before || !isFaulty) return { atMs, progress, faultyMs: 0 }
  const passedMs = atMs - before.atMs
  return { atMs, progress, faultyMs: before.faultyMs + (passedMs > 2 * guardTickMs ? 0 : passedMs) }
}

export function faultOf({ nodeFault }: YieldOrder, disk: DiskState, { error }: DiskSample): Fault | undefined {
  if (disk.faultyMs >= diskFaultAfterMs)
    return { kind: 'disk', reason: error ? `its data disk fails with ${error}` : 'its data disk does not respond' }
  return nodeFault && disk.atMs < nodeFault.untilMs ? { kind: 'node', reason: nodeFault.reason } : undefined
}
