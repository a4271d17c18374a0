import { SetAside, WorkBudget, type WorkLimits, weightOf } from '../../../framework/object-work/budget.ts'
import { quarantine } from '../../../framework/object-work/quarantine.ts'
import { ChartError, installInputs, type JobInputs, type Sources } from './request.ts'
import type { HelmChart } from './shared/kind.ts'

/** Each Job gets its own copy of its inputs in a Secret, which could not hold more than `perObject` either. */
const limits: WorkLimits = {
  unit: 'bytes of charts, values and credentials',
  perObject: 2_000_000,
  perNamespace: () => 32_000_000,
  advice: 'use smaller values, or get the chart from a repository',
}

/** A file of values counts each time that it is named. */
function inputBytes({ spec = {} }: HelmChart, { config, secret, configMap }: Sources): number {
  let bytes = weightOf(spec) + weightOf(config) + weightOf(configMap(spec.repoCAConfigMap?.name ?? '')?.data)
  for (const one of [spec.authSecret, spec.dockerRegistrySecret]) bytes += weightOf(secret(one?.name ?? '')?.data)
  for (const { name = '', keys = [] } of [spec, config].flatMap((one) => one?.valuesSecrets ?? [])) {
    const data = secret(name)?.data
    for (const key of keys) bytes += data?.[key]?.length ?? 0
  }
  return bytes
}

/**
 * Like `installInputs`, but also throws ChartError if the HelmChart is set aside.
 * @param all the HelmCharts of its namespace
 */
export function chargedInputs(
  chart: HelmChart,
  all: readonly HelmChart[],
  sourcesOf: (one: HelmChart) => Sources,
): JobInputs {
  const result =
    new WorkBudget(limits).chargeAfterOlder(chart, all, (one) => inputBytes(one, sourcesOf(one))) ??
    quarantine.run(chart, () => {
      try {
        return installInputs(chart, sourcesOf(chart))
      } catch (error) {
        if (error instanceof ChartError) return error
        throw error
      }
    })
  if (result instanceof SetAside || result instanceof ChartError) throw new ChartError(result.message)
  return result
}
