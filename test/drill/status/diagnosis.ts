/** Compares what Skein says during a fault with what the drill has done. Pure. */
import type { Alert } from '../../../agent/feature/operations/alerts/model/alert.ts'
import { brokenOf, type ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import type { ServerState, ServerStatus } from '../../../api/object/health/server-state.ts'

export interface Diagnosis {
  /** Matches `CODE: TITLE` of the only incident. */
  cause: RegExp
  /** Nothing is broken, and the cause is listed under "At risk". */
  isRisk?: boolean
  /** Every other server must be up. */
  states?: Record<string, ServerState>
}

export interface Finding {
  id: string
  code: string
  title: string
  remedy: string
}

export interface Listed {
  name: string
  status?: ServerStatus
}

/** Whether a healthy cluster of the lab may have this finding. */
export type IsTolerated = (finding: Pick<Finding, 'code' | 'remedy'>) => boolean

const textOf = ({ code, title }: Pick<Finding, 'code' | 'title'>): string => `${code}: ${title}`

export function causeIn(health: ClusterHealth, { cause, isRisk }: Diagnosis): Finding | undefined {
  const findings: Finding[] = isRisk ? health.risks!.map((one) => ({ ...one, title: one.text })) : brokenOf(health)
  return findings.find((one) => cause.test(textOf(one)))
}

export function healthErrors(health: ClusterHealth, diagnosis: Diagnosis, isTolerated: IsTolerated): string[] {
  const found = causeIn(health, diagnosis)
  const others = brokenOf(health).filter((one) => one !== found && !isTolerated(one))
  const states = health.sites
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ name, status }) => {
      const expected = diagnosis.states?.[name] ?? 'up'
      return status?.state === expected ? [] : `calls ${name} ${status?.state} instead of ${expected}`
    })
  return [...(found ? [] : [`lacks ${diagnosis.cause}`]), ...others.map((one) => `lists ${textOf(one)}`), ...states]
}

/** A list of nodes or sites must have the states that `skein health` has on the same server. */
export function listErrors(inHealth: Listed[], listed: Listed[] = []): string[] {
  return inHealth.flatMap(({ name, status }) => {
    const state = listed.find((one) => one.name === name)?.status?.state
    return state === status?.state ? [] : `calls ${name} ${state}, but health calls it ${status?.state}`
  })
}

export function isAlertOf({ cause }: Diagnosis, { code = '', text, nodes }: Alert): boolean {
  return [text, `on ${nodes[0]}: ${text}`].some((title) => cause.test(textOf({ code, title })))
}
