import type { Finding, ObjectExists } from '../../../../api/object/object-check.ts'
import { customresourcedefinitions } from '../../../../api/schema/generated/resources.ts'
import { crdNameOf } from '../../../control/controller-runtime/built-in-crd.ts'
import { messageOf } from '../../../control/controller-runtime/writer.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { helmCharts } from '../../applications/helm/index.ts'
import { objectText, parseManifest } from '../../applications/manifests/index.ts'
import { isCrd } from './crds/read.ts'
import type { SiteStack } from './shared/stack.ts'
import { maxSiteBytes, StackRenderer, sizeAdvice } from './stack-render.ts'
import { valueUseFindings } from './stack-values.ts'
import { error, selectorFindings, unknownSites, valueFindings } from './validation.ts'

export const needsHelm = 'a SiteStack needs the Helm controller: remove helm-controller from --disable'

export function inspectStack(stack: SiteStack, exists: ObjectExists): Finding[] {
  if (!exists(customresourcedefinitions, crdNameOf(helmCharts))) return [error('spec', needsHelm)]
  const errors = stackErrors(stack)
  return [...(errors.length > 0 ? errors : valueUseFindings(stack)), ...unknownSites(stack.spec, exists)]
}

/** Admission refuses these. The controller checks again, because the API does not check this process's own writes. */
export function stackErrors(stack: SiteStack): Finding[] {
  const { chart, manifests, values = {}, overrides = [] } = stack.spec
  const rules: [isBroken: unknown, field: string, message: string][] = [
    [
      !/^[a-z0-9-]{1,40}$/.test(nameOf(stack)),
      'metadata.name',
      'expected at most 40 lower-case letters, digits and dashes, because it becomes part of the names of namespaces',
    ],
    [
      /^(kube|skein)(-|$)/.test(nameOf(stack)),
      'metadata.name',
      'namespaces that begin with kube- or skein- are reserved: use another name',
    ],
    [!chart === !manifests, 'spec', 'set either chart or manifests'],
    [chart && !chart.ref === !chart.content, 'spec.chart', 'set either ref or content'],
    [
      chart?.ref && !/^oci:\/\/[^@\s]+@sha256:[0-9a-f]{64}$/.test(chart.ref),
      'spec.chart.ref',
      'expected oci://HOST/PATH@sha256:DIGEST, so that all sites get the same chart: helm push and helm pull print the digest',
    ],
    [
      chart?.content && !chart.content.trimStart().startsWith('H4s'),
      'spec.chart.content',
      'expected the .tgz file of helm package, in base64',
    ],
    [!chart && overrides.some((one) => one.chartValues), 'spec.overrides', 'chartValues needs spec.chart: use values'],
    [
      overrides.some((one) => Object.keys(one.values ?? {}).some((name) => !Object.hasOwn(values, name))),
      'spec.overrides',
      'each name in values needs a default in spec.values',
    ],
  ]
  const findings = [
    ...rules.flatMap(([isBroken, field, message]) => (isBroken ? error(field, message) : [])),
    ...selectorFindings(stack.spec),
    ...valueFindings('spec.values', values),
  ]
  if (findings.length > 0) return findings
  try {
    if (manifests) checkManifests(manifests)
    new StackRenderer(stack).render('site')
    return []
  } catch (thrown) {
    return [error(chart ? 'spec.chart' : 'spec.manifests', messageOf(thrown))]
  }
}

function checkManifests(text: string): void {
  if (text.length > maxSiteBytes) throw new Error(`it has more than ${maxSiteBytes} bytes: ${sizeAdvice}`)
  const objects = parseManifest(Buffer.from(text)).objects.filter((one) => !isCrd(one))
  if (objects.length === 0) throw new Error('it has no objects for the sites: to stop all sites, delete the SiteStack')
  for (const object of objects) {
    if (object.apiVersion === 'v1' && object.kind === 'Namespace')
      throw new Error(`${objectText(object)} is a namespace: remove it, because each site has its own`)
    if (object.namespace)
      throw new Error(`${objectText(object)} names a namespace: remove it, because each site has its own`)
    if (object.apiVersion === 'v1' && object.kind === 'Secret')
      throw new Error(`${objectText(object)} would be stored unencrypted: use spec.secrets`)
  }
}
