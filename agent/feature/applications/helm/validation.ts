import { goDurationMs } from '../../../../api/schema/form.ts'
import { type HelmChart, type HelmChartSpec, trustedNamespace } from './shared/kind.ts'

/** The message quotes no value, because a URL may contain a password. */
export interface ChartProblem {
  field: 'metadata.name' | `spec.${keyof HelmChartSpec}`
  message: string
}

/** Helm's limit for the name of a release. */
const maxNameLength = 53

export const isChartUrl = (text: string): boolean => /^(https?|oci):\/\//.test(text) && URL.canParse(text)

/** Admission refuses these. The controller checks again, because an earlier release stored HelmCharts without any check. */
export function problemsOf({ metadata, spec = {} }: HelmChart): ChartProblem[] {
  const { chart = '', repo = '', chartContent, helmVersion, targetNamespace } = spec
  const isStatic = !chartContent && chart.includes('%{KUBERNETES_API}%')
  const isFound = isChartUrl(chart) || (chart !== '' && repo !== '') || chart.startsWith('stable/')
  const rules: [isBroken: unknown, ChartProblem['field'], string][] = [
    [(metadata.name ?? '').length > maxNameLength, 'metadata.name', `Helm allows at most ${maxNameLength} characters`],
    [isStatic, 'spec.chart', "Skein does not serve k3s's static charts: put the archive into spec.chartContent"],
    [
      !chartContent && !isStatic && !isFound,
      'spec.chart',
      'expected a URL, an oci:// reference, or a name together with spec.repo',
    ],
    [repo && !isChartUrl(repo), 'spec.repo', 'expected a URL that begins with https://, http:// or oci://'],
    [
      chartContent && !chartContent.trimStart().startsWith('H4s'),
      'spec.chartContent',
      'expected the .tgz file of helm package, in base64',
    ],
    [
      targetNamespace && !/^[a-z0-9][a-z0-9-]{0,62}$/.test(targetNamespace),
      'spec.targetNamespace',
      'expected the name of a namespace',
    ],
    [goDurationMs(spec.timeout || '0s') === undefined, 'spec.timeout', 'expected a duration such as 300s or 10m'],
    [helmVersion && helmVersion !== 'v3', 'spec.helmVersion', 'only v3 is accepted: remove this field'],
    [
      spec.jobImage,
      'spec.jobImage',
      'the Job always runs the bundled Helm, which needs no registry: remove this field',
    ],
    [
      spec.bootstrap && metadata.namespace !== trustedNamespace,
      'spec.bootstrap',
      `it uses the host's network, so it is allowed only in ${trustedNamespace}`,
    ],
  ]
  return rules.flatMap(([isBroken, field, message]) => (isBroken ? { field, message } : []))
}
