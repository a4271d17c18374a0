/** What `skein site check` and `skein protect` predict. It is printed as JSON: fields are only added. */
import type { remedies } from './remedies.ts'

export interface Failure {
  /** In `death-during-cut`, the server dies when the site has been cut off for a few minutes. */
  failure: 'cut' | 'death' | 'death-during-cut'
  /** The server that dies. */
  node?: string
}

export interface Workload {
  kind: string
  namespace: string
  name: string
}

export interface Outcome {
  /**
   * - `continues`: no pod is interrupted. A CronJob still starts its Jobs.
   * - `recovers`: the pods work again without an administrator.
   * - `stops`: a pod waits for the server, the connection or an administrator.
   * - `unknown`: the check cannot tell.
   */
  outcome: 'continues' | 'recovers' | 'stops' | 'unknown'
  /** With `recovers`: an estimate from Skein's timeouts, without the application's own start. */
  seconds?: number
  /** With `recovers`, if it has replicated volumes: the period whose writes may be lost. */
  lossSeconds?: number
  /** The finding that explains a stop or a delay. */
  code?: keyof typeof remedies
  reason?: string
  /** Replaces the usual remedy of `code`. */
  remedy?: string
}

/** The outcome is that of the workload's worst affected pod in the site. */
export interface Prediction extends Workload, Failure, Outcome {
  /** Its pods in the site that continue. */
  unaffectedPods: number
}

/** What decides between the servers of a site. */
export interface ThirdVote {
  kind: 'third-server' | 'local-witness' | 'remote-witness' | 'cluster' | 'router'
  /** The servers whose death the site log survives. */
  survivesDeathOf: string[]
  survivesDeathDuringCutOf: string[]
  allowsTwoWriters: boolean
}

export const subjectOf = ({ kind, namespace, name }: Workload): string => `${kind.toLowerCase()} ${namespace}/${name}`

export const stops = (code: keyof typeof remedies, reason: string): Outcome => ({ outcome: 'stops', code, reason })

/** @param pvcs The names of the PVCs that would have to fail over together. */
export function withoutFailover(
  pvcs: string,
  { refusal, hold }: { refusal: string; hold?: 'manual' | 'no-mirror' },
): Outcome {
  if (hold === 'no-mirror') return stops(hold, `it does not fail over, because ${refusal}`)
  return stops(hold ? 'pvc' : 'no-replica', `the PVC ${pvcs} does not fail over: ${refusal}`)
}

const badness: Outcome['outcome'][] = ['continues', 'recovers', 'unknown', 'stops']

/** `outcomes` must not be empty. */
export function worst<T extends Outcome>(outcomes: readonly T[]): T {
  return outcomes.toSorted(
    (a, b) =>
      badness.indexOf(b.outcome) - badness.indexOf(a.outcome) ||
      (b.seconds ?? 0) - (a.seconds ?? 0) ||
      (b.lossSeconds ?? 0) - (a.lossSeconds ?? 0),
  )[0]!
}
