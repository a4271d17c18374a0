import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { forbidden } from '../../../../api/object/status.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { mayActAsHelm } from './account-guard.ts'
import {
  type HelmChart,
  type HelmChartConfig,
  helmChartConfigs,
  helmCharts,
  isManaged,
  trustedNamespace,
} from './shared/kind.ts'

/** The names of the HelmCharts whose values this write or deletion of a Secret changes. */
function changedCharts({ namespace, object, current, view }: AdmissionRequest): string[] {
  const [before, after] = [current, object] as (Secret | undefined)[]
  const isChanged = ({ name, keys = [] }: { name?: string; keys?: string[] }): boolean =>
    name === (after ?? before)?.metadata?.name && keys.some((key) => before?.data?.[key] !== after?.data?.[key])
  return (view.list(helmCharts, namespace) as HelmChart[])
    .filter((chart) => {
      const config = view.get(helmChartConfigs, namespace, nameOf(chart))?.object as HelmChartConfig | undefined
      return isManaged(chart) && [chart, config].some((one) => one?.spec?.valuesSecrets?.some(isChanged))
    })
    .map(nameOf)
}

/** New values start a Job with the role `admin`, and can add objects to the release. The role `edit` must not suffice for that. */
export function valuesGuard(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'HelmValues',
    validate(request) {
      const { definition, namespace, object, current, context } = request
      // Whoever writes the Secrets of kube-system can already get the token of any ServiceAccount there.
      if (definition.resource !== 'secrets' || definition.group !== '' || namespace === trustedNamespace) return
      if (context.isTrusted) return
      const chart = changedCharts(request).find((name) => !mayActAsHelm(authorizer, context.user, namespace, name))
      if (chart === undefined) return
      throw forbidden(
        definition,
        nameOf((object ?? current)!),
        `it has values of the HelmChart ${chart}, which is installed with the role admin: changing them needs that role, or the permission to patch the HelmChart`,
      )
    },
  }
}
