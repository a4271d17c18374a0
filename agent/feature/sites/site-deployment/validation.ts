/** Checks a SiteDeployment at admission, with the rules of the Deployments that it would create. */

import { conformValue } from '../../../../api/codec/body.ts'
import { ApiError } from '../../../../api/object/api-error.ts'
import { copyJson, type JsonObject } from '../../../../api/object/json-value.ts'
import type { Finding, ObjectExists } from '../../../../api/object/object-check.ts'
import { siteLabel } from '../../../../api/object/site.ts'
import { sites } from '../../../../api/object/site-kind.ts'
import { applyDefaults } from '../../../../api/schema/default/default.ts'
import { deployments } from '../../../../api/schema/generated/resources.ts'
import { validateObject } from '../../../../api/schema/validation/validation.ts'
import { invalidValue, warningAbout } from '../../../framework/settings-checks.ts'
import { siteVariable, withSiteInReferences } from './render.ts'
import type { SiteDeployment, SiteDeploymentSpec } from './shared/kind.ts'
import { deploymentBytes, oversize } from './size.ts'

/** The name becomes a label's value. */
const maxNameLength = 63

export const error = (field: string, message: string): Finding => ({
  ...warningAbout(field, message),
  severity: 'error',
})

export function inspectSiteDeployment({ metadata, spec }: SiteDeployment, exists: ObjectExists): Finding[] {
  const { name = '' } = metadata
  const { overrides = [] } = spec
  const sizes = [undefined, ...overrides].map((one) =>
    deploymentBytes({ metadata, spec }, { ...spec.values, ...one?.values }),
  )
  const refusal = oversize({ metadata, spec }, Math.max(...sizes))
  if (refusal) return [error('spec', refusal.message)]
  const findings = [...templateFindings(spec), ...selectorFindings(spec), ...valueFindings('spec.values', spec.values)]
  if (name.length > maxNameLength)
    findings.push(invalidValue('metadata.name', name, `must be no more than ${maxNameLength} characters`))
  if (spec.template.spec?.nodeSelector?.[siteLabel] !== undefined || spec.template.spec?.nodeName)
    findings.push(error('spec.template.spec', 'must not name a node or a site: select sites with spec.siteSelector'))
  for (const [at, { values }] of overrides.entries())
    findings.push(...valueFindings(`spec.overrides[${at}].values`, values))
  return [...unknownSites(spec, exists), ...findings]
}

export function unknownSites(
  { firstSites = [], overrides = [] }: { firstSites?: string[]; overrides?: { site: string }[] },
  exists: ObjectExists,
): Finding[] {
  const check = (field: string, site: string): Finding[] =>
    exists(sites, site) ? [] : [warningAbout(field, 'there is no site with this name yet')]
  return [
    ...firstSites.flatMap((site, at) => check(`spec.firstSites[${at}]`, site)),
    ...overrides.flatMap(({ site }, at) => check(`spec.overrides[${at}].site`, site)),
  ]
}

export function valueFindings(field: string, values: object = {}): Finding[] {
  return Object.keys(values)
    .filter((name) => name === siteVariable || !/^[A-Za-z_][\w.-]*$/.test(name))
    .map((name) => invalidValue(field, name, `expected the name of an environment variable other than ${siteVariable}`))
}

function templateFindings(spec: SiteDeploymentSpec): Finding[] {
  const { strategy, minReadySeconds, progressDeadlineSeconds } = spec
  const template = withSiteInReferences(spec.template, 'site')
  const selector = { matchExpressions: [{ key: 'skein.local/site-deployment', operator: 'DoesNotExist' }] }
  return deploymentFindings({ selector, template, strategy, minReadySeconds, progressDeadlineSeconds })
}

export function selectorFindings({ siteSelector = {} }: Pick<SiteDeploymentSpec, 'siteSelector'>): Finding[] {
  // The errors of the selector as a whole, such as that it is empty, apply only to Deployments.
  return deploymentFindings({ selector: siteSelector })
    .filter(({ field }) => field === 'spec' || field.startsWith('spec.selector.'))
    .map((finding) => ({ ...finding, field: finding.field.replace(/^spec(\.selector)?/, 'spec.siteSelector') }))
}

function deploymentFindings(spec: object): Finding[] {
  const value = copyJson({ metadata: { name: 'sample', namespace: 'sample' }, spec } as JsonObject)
  try {
    const { object, unknownFields } = conformValue(value, deployments)
    applyDefaults(object, deployments.group, deployments.version, deployments.kind)
    const causes = validateObject(object, deployments, true).map((cause): Finding => ({ ...cause, severity: 'error' }))
    return [...unknownFields.map((field) => error(field, 'unknown field')), ...causes]
  } catch (thrown) {
    if (thrown instanceof ApiError) return [error('spec', thrown.message)]
    throw thrown
  }
}
