import type { Finding, StoredObjects } from '../../../../api/object/object-check.ts'
import { customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import { crdNameOf, isBuiltIn } from '../../../control/controller-runtime/built-in-crd.ts'
import { warningAbout } from '../../../framework/settings-checks.ts'
import type { Declaration, DeclaredCrds } from '../../../framework/state/declaration.ts'
import {
  type HelmChart,
  helmChartConfigs,
  helmCharts,
  isManaged,
  managedByAnnotation,
  targetNamespaceOf,
  trustedNamespace,
} from './shared/kind.ts'
import { problemsOf } from './validation.ts'

function inspectChart(chart: HelmChart, stored: StoredObjects | undefined): Finding[] {
  const { name, namespace, annotations } = chart.metadata
  if (!isBuiltIn(stored?.get(customresourcedefinitions, '', crdNameOf(helmCharts))?.object)) return []
  if (!isManaged(chart)) {
    const isFromK3s = annotations?.[managedByAnnotation] === 'helm-controller'
    const advice = `Skein leaves this HelmChart to k3s's controller, unless you remove ${managedByAnnotation}`
    return isFromK3s ? [warningAbout('metadata.annotations', advice)] : []
  }
  const findings = problemsOf(chart).map(
    (problem): Finding => ({ ...problem, severity: 'error', reason: 'FieldValueInvalid' }),
  )
  if (namespace === trustedNamespace || targetNamespaceOf(chart) === namespace) return findings
  const advice = `this HelmChart may change only its own namespace: move it to ${trustedNamespace}, or grant more to the ServiceAccount helm-${name}`
  return [...findings, warningAbout('spec.targetNamespace', advice)]
}

export const helmCrds: DeclaredCrds = {
  kind: 'crds',
  resources: [helmCharts, helmChartConfigs],
  load: () => import('./definition.ts'),
  disabledBy: 'helm-controller',
}

export function state(): Declaration[] {
  return [
    helmCrds,
    {
      resources: [helmCharts],
      matches: () => true,
      inspect: (chart, _, stored) => inspectChart(chart as HelmChart, stored),
    },
    {
      resources: [helmChartConfigs],
      matches: ({ metadata }) => metadata.name === 'traefik' && metadata.namespace === trustedNamespace,
      inspect: () => [
        warningAbout(
          'spec',
          "Skein's built-in ingress controller is not Traefik: these values apply only to a HelmChart traefik of your own",
        ),
      ],
    },
  ]
}
