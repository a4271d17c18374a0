import { formatMetrics, type MetricSample, metricsContentType } from '../../resource/metrics.ts'
import { textResponse } from '../response/respond.ts'

export interface Check {
  name: string
  /** Gives or resolves to undefined when well. */
  check(): unknown
  live?: boolean
}

/** `/metrics/slis`: each check of health as a figure. They are made for it. */
export async function healthMetricsResponse(checks: readonly Check[]): Promise<Response> {
  const figures = await Promise.all(checks.map(figuresOf))
  return textResponse(formatMetrics(figures.flat()), 200, metricsContentType)
}

async function figuresOf({ name, check, live }: Check): Promise<MetricSample[]> {
  const value = (await Promise.try(check).catch(String)) === undefined ? 1 : 0
  const help = 'Whether a check of health passes: 1 or 0.'
  return ['healthz', 'readyz', ...(live ? ['livez'] : [])].map((type) => ({
    name: 'kubernetes_healthcheck',
    help,
    type: 'gauge',
    labels: { name, type },
    value,
  }))
}
