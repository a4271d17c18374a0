export { authorRefusal } from './authors.ts'
export { chartOfK3sBinding } from './k3s-binding.ts'
export {
  accountName,
  type HelmChart,
  type HelmChartSpec,
  helmCharts,
  readyConditionOf,
  stackChartAnnotations,
} from './shared/kind.ts'
