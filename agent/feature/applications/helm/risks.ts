import type { ClusterView } from '../../../../api/resource/definition.ts'
import { persistentvolumeclaims } from '../../../../api/schema/generated/resources.ts'
import { hasSafeguards } from '../../../framework/settings.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'
import { type HelmChart, helmCharts, stackOfChart, targetNamespaceOf } from './shared/kind.ts'

export const uninstallDeletesData = defineRisk(
  {
    code: 'helm-chart-deletes-data',
    summary: 'Deleting a HelmChart would delete the PVCs of its release.',
    remedy: 'Run kubectl create configmap skein-safeguards -n kube-system --from-literal=enabled=true.',
  },
  (chart: string) => ({ subject: chart, text: `deleting the HelmChart ${chart} would delete the PVCs of its release` }),
)

export function uninstallRisks(view: ClusterView): RiskFindings {
  if (hasSafeguards(view)) return { risks: [] }
  const hasClaim = (chart: HelmChart): boolean =>
    view
      .list(persistentvolumeclaims, targetNamespaceOf(chart))
      .some(
        ({ metadata: { annotations = {} } }) =>
          annotations['meta.helm.sh/release-name'] === chart.metadata.name &&
          annotations['helm.sh/resource-policy'] !== 'keep',
      )
  const charts = (view.list(helmCharts, '') as HelmChart[]).filter((chart) => !stackOfChart(chart) && hasClaim(chart))
  return { risks: charts.map(({ metadata }) => uninstallDeletesData(`${metadata.namespace}/${metadata.name}`)) }
}
