import type { ClusterView } from '../../../../api/resource/definition.ts'
import { persistentvolumeclaims } from '../../../../api/schema/generated/resources.ts'
import { hasSafeguards } from '../../../framework/settings.ts'
import { defineRisk, type RiskFindings } from '../../../framework/warning.ts'
import { followsLatest } from './request.ts'
import { type HelmChart, helmCharts, stackOfChart, targetNamespaceOf } from './shared/kind.ts'

export const uninstallDeletesData = defineRisk(
  {
    code: 'helm-chart-deletes-data',
    summary: 'Deleting a HelmChart would delete the PVCs of its release.',
    remedy: 'Run kubectl create configmap skein-safeguards -n kube-system --from-literal=enabled=true.',
  },
  (chart: string) => ({ subject: chart, text: `deleting the HelmChart ${chart} would delete the PVCs of its release` }),
)

export const chartUnpinned = defineRisk(
  {
    code: 'helm-chart-unpinned',
    summary: 'A HelmChart has no version, so a change of its values also upgrades the chart.',
    remedy: 'Set spec.version of the HelmChart to the installed version.',
  },
  (chart: string) => ({
    subject: chart,
    text: `the next change of the HelmChart ${chart} installs its latest version`,
  }),
)

export function chartRisks(view: ClusterView): RiskFindings {
  if (hasSafeguards(view)) return { risks: [] }
  const hasClaim = (chart: HelmChart): boolean =>
    view
      .list(persistentvolumeclaims, targetNamespaceOf(chart))
      .some(
        ({ metadata: { annotations = {} } }) =>
          annotations['meta.helm.sh/release-name'] === chart.metadata.name &&
          annotations['helm.sh/resource-policy'] !== 'keep',
      )
  const charts = (view.list(helmCharts, '') as HelmChart[]).filter((chart) => !stackOfChart(chart))
  const keyOf = ({ metadata }: HelmChart) => `${metadata.namespace}/${metadata.name}`
  const unpinned = charts.filter(({ spec = {} }) => !spec.chartContent && followsLatest(spec))
  return {
    risks: [
      ...charts.filter(hasClaim).map((chart) => uninstallDeletesData(keyOf(chart))),
      ...unpinned.map((chart) => chartUnpinned(keyOf(chart))),
    ],
  }
}
