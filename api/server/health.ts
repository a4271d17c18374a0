import type { RequestInfo } from './request/request-info.ts'
import { textResponse } from './response/respond.ts'

/** One line of `/readyz?verbose`. */
export interface HealthCheck {
  name: string
  /** Undefined when well, else what is wrong. */
  check(): string | undefined | Promise<string | undefined>
  /** Counts for /livez as well. */
  live?: boolean
}

export const healthEndpoints: ReadonlySet<string> = new Set(['healthz', 'livez', 'readyz'])

/** `/healthz`, `/livez`, `/readyz`, with `?verbose`, `?exclude=` and `/readyz/<check>`, as k8s.io/apiserver answers. */
export async function healthResponse({ segments, query }: RequestInfo, checks: HealthCheck[]): Promise<Response> {
  const [, endpoint = '', single] = segments
  const isLive = endpoint === 'livez'
  const excluded = new Set(query.getAll('exclude'))
  let chosen = checks.filter((check) => (!isLive || check.live) && !excluded.has(check.name))
  if (single) {
    chosen = checks.filter((check) => check.name === single)
    if (chosen.length === 0) return textResponse('404 page not found\n', 404)
  }
  const lines = await Promise.all(chosen.map((check) => resultLine(check, single !== undefined)))
  const failed = lines.filter((line) => line.startsWith('[-]')).length
  const summary = failed > 0 ? `${endpoint} check failed` : `${endpoint} check passed`
  if (failed > 0) return textResponse(`${lines.join('\n')}\n${summary}\n`, 500)
  return textResponse(query.has('verbose') ? `${lines.join('\n')}\n${summary}\n` : 'ok')
}

/** Names of the checks that fail now. */
export async function failingChecks(checks: HealthCheck[]): Promise<string[]> {
  const lines = await Promise.all(checks.map((check) => resultLine(check, false)))
  return checks.filter((_, index) => lines[index]!.startsWith('[-]')).map(({ name }) => name)
}

/** Why a check failed is for those who may ask for it by name; anybody may ask for all of them. */
async function resultLine({ name, check }: HealthCheck, isReasonTold: boolean): Promise<string> {
  const problem = await Promise.try(check).catch((error) => (error instanceof Error ? error.message : String(error)))
  if (problem === undefined) return `[+]${name} ok`
  return `[-]${name} failed: ${isReasonTold ? problem : 'reason withheld'}`
}
