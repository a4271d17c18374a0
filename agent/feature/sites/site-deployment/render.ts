/** The Deployment that a SiteDeployment asks for in one site. Pure. */
import { siteLabel } from '../../../../api/object/site.ts'
import type { SiteValue } from '../../../../api/object/site-kind.ts'
import type { Deployment } from '../../../../api/schema/generated/types/apps-v1.ts'
import type { Container, PodSpec } from '../../../../api/schema/generated/types/core-v1.ts'
import { templateHash } from '../../../control/object/hash.ts'
import { controllerReference, nameOf } from '../../../control/object/meta.ts'
import { deploymentName, ownerLabel, type SiteDeployment, siteDeployments } from './shared/kind.ts'

/** The controller compares this hash and not the specification, so a change made in a site lasts until the next rollout. */
export const hashAnnotation = 'skein.local/site-deployment-hash'

export const siteVariable = 'SKEIN_SITE'

/** The fields that refer to a ConfigMap, Secret or PVC, each with the field that holds the name. */
const references = new Map([
  ['configMap', ['name']],
  ['configMapRef', ['name']],
  ['configMapKeyRef', ['name']],
  ['secret', ['name', 'secretName']],
  ['secretRef', ['name']],
  ['secretKeyRef', ['name']],
  ['persistentVolumeClaim', ['claimName']],
])

export type Variables = Readonly<Record<string, SiteValue>>

export function variablesOf(
  {
    spec: { values = {}, overrides = [] },
  }: { spec: { values?: Variables; overrides?: { site: string; values?: Variables }[] } },
  site: string,
  siteValues: Variables = {},
): Variables {
  // Only declared names are taken from the Site, so that a value for one application does not restart the others.
  const declared = Object.keys(values).map((name) => [
    name,
    (Object.hasOwn(siteValues, name) ? siteValues : values)[name],
  ])
  return {
    ...Object.fromEntries(declared),
    ...overrides.find((one) => one.site === site)?.values,
    [siteVariable]: site,
  }
}

export function renderDeployment(owner: SiteDeployment, site: string, siteValues: Variables = {}): Deployment {
  const { template, strategy, minReadySeconds, progressDeadlineSeconds, overrides = [] } = owner.spec
  const override = overrides.find((one) => one.site === site)
  const variables = variablesOf(owner, site, siteValues)
  const labels = { [ownerLabel]: nameOf(owner), [siteLabel]: site }
  const pod = withSiteInReferences(template.spec ?? {}, site) as PodSpec
  const spec = {
    replicas: override?.replicas ?? owner.spec.replicas ?? 1,
    selector: { matchLabels: labels },
    strategy,
    minReadySeconds,
    progressDeadlineSeconds,
    template: {
      metadata: { ...template.metadata, labels: { ...template.metadata?.labels, ...labels } },
      spec: {
        ...pod,
        nodeSelector: { ...pod.nodeSelector, [siteLabel]: site },
        initContainers: pod.initContainers?.map((container) => withVariables(container, variables)),
        containers: pod.containers?.map((container) => withVariables(container, variables)),
      },
    },
  }
  const metadata = {
    name: deploymentName(nameOf(owner), site),
    namespace: owner.metadata.namespace,
    labels: spec.template.metadata.labels,
    annotations: { [hashAnnotation]: templateHash(spec) },
    ownerReferences: [controllerReference(siteDeployments, owner)],
  }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec }
}

/** The variables come first, so that the container's own can refer to them. Its own of the same name win. */
function withVariables(container: Container, variables: Variables): Container {
  const own = container.env ?? []
  const added = Object.keys(variables)
    .sort()
    .filter((name) => !own.some((variable) => variable.name === name))
    // Kubernetes expands `$(NAME)` in a value, and reads `$$` as `$`.
    .map((name) => ({ name, value: String(variables[name]).replaceAll('$', () => '$$') }))
  return { ...container, env: [...added, ...own] }
}

export function withSiteInReferences(value: unknown, site: string, field = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => withSiteInReferences(item, site))
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value
  const entries = Object.entries(value).map(([key, item]) =>
    typeof item === 'string' && references.get(field)?.includes(key)
      ? [key, item.replaceAll(`$(${siteVariable})`, site)]
      : [key, withSiteInReferences(item, site, key)],
  )
  return Object.fromEntries(entries)
}
