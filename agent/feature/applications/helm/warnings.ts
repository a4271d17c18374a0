import { defineWarning } from '../../../framework/warning.ts'
import { trustedNamespace } from './shared/kind.ts'

const tenantAdvice = `. A chart that needs permissions outside its namespace belongs in ${trustedNamespace}`

/** Helm's own message is left out, because it may quote values. */
export const helmChartFailed = defineWarning(
  {
    code: 'helm-chart-failed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A HelmChart could not be installed, upgraded or uninstalled.',
    remedy: 'Read the reason with kubectl describe helmchart, and correct the HelmChart or its values.',
  },
  (namespace: string, name: string) => ({
    object: `${namespace}/${name}`,
    text: `the HelmChart ${namespace}/${name} has failed`,
    remedy: `read the reason with kubectl describe helmchart ${name} -n ${namespace}${namespace === trustedNamespace ? '' : tenantAdvice}`,
  }),
)
