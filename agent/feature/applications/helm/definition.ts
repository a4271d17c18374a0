import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import * as typed from '../../../framework/object-work/status-schema.ts'
import {
  type HelmChart,
  type HelmChartConfigSpec,
  type HelmChartSpec,
  helmChartConfigs,
  helmCharts,
} from './shared/kind.ts'

const text = (description: string) => ({ type: 'string', description })
const choice = (description: string, ...values: string[]) => ({ ...text(description), enum: values })
const toggle = (description: string) => ({ type: 'boolean', description })
const open = (description: string) => ({ type: 'object', description, 'x-kubernetes-preserve-unknown-fields': true })
const reference = (description: string) => ({ type: 'object', description, properties: { name: { type: 'string' } } })

const configFields: Record<keyof HelmChartConfigSpec, object> = {
  valuesContent: text('Values as YAML text.'),
  values: open('Values. They override valuesContent.'),
  valuesSecrets: {
    type: 'array',
    description: 'Secrets in this namespace with files of values. They override values.',
    items: {
      type: 'object',
      properties: {
        name: { type: 'string' },
        keys: { type: 'array', items: { type: 'string' } },
        ignoreUpdates: toggle('The Secret may be missing, and changing it starts no upgrade.'),
      },
    },
  },
  failurePolicy: choice('What follows a failed release. The default is retry.', 'retry', 'reinstall', 'abort'),
  serverSide: choice('Whether Helm uses server-side apply. The default is auto.', 'auto', 'true', 'false'),
  forceConflicts: toggle('Overwrite fields that another field manager has set.'),
}

const chartFields: Record<keyof HelmChartSpec, object> = {
  ...configFields,
  chart: text('A name in repo, an oci:// reference, or the URL of an archive.'),
  chartContent: text('The archive in base64. It is used instead of chart.'),
  repo: text('The URL of the repository.'),
  version: text('A version or range. The default is the latest version.'),
  targetNamespace: text("The release's namespace. The default is that of this object."),
  createNamespace: toggle('Create targetNamespace if it is missing.'),
  set: {
    type: 'object',
    description: 'Single values. They override all others.',
    additionalProperties: { 'x-kubernetes-int-or-string': true },
  },
  takeOwnership: toggle('Take over objects, or a release, that belong to something else.'),
  driver: choice('Where Helm stores the release. The default is secret.', 'secret', 'configmap'),
  timeout: text('The time limit of each hook. The default is 5m.'),
  repoCA: text("The repository's CA certificates in PEM format."),
  repoCAConfigMap: reference('A ConfigMap with more CA certificates.'),
  authSecret: reference('A Secret with username and password, or tls.crt and tls.key, for the repository.'),
  dockerRegistrySecret: reference('A Secret with .dockerconfigjson, for an OCI registry.'),
  authPassCredentials: toggle("Also send the credentials to other hosts that the repository's index names."),
  insecureSkipTLSVerify: toggle("Do not verify the repository's certificate."),
  plainHTTP: toggle('Use HTTP for an OCI registry.'),
  backOffLimit: { type: 'integer', format: 'int32', minimum: 0, description: 'The most retries. The default is 1000.' },
  bootstrap: toggle("Run Helm in the host's network, also on nodes that are not ready. Only in kube-system."),
  podSecurityContext: open("Replaces the security context of the Job's pod."),
  securityContext: open("Replaces the security context of the Job's container."),
  helmVersion: text('Deprecated. It must be empty or v3.'),
  jobImage: text('Not supported.'),
}

function definition(
  { group, version, resource, kind }: ResourceRef,
  shortName: string,
  schema: object,
  more = {},
): CustomResourceDefinition {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural: resource, singular: kind.toLowerCase(), shortNames: [shortName] },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema: { type: 'object', ...schema } },
          ...more,
        },
      ],
    },
  }
}

const status = typed.fieldsOf<NonNullable<HelmChart['status']>>({
  jobName: typed.text,
  installedInputs: typed.text,
  observedGeneration: typed.integer,
  conditions: typed.conditions,
})

const ready = '.status.conditions[?(@.type=="Ready")]'

export const revision = 2

export const crds: CustomResourceDefinition[] = [
  definition(
    helmCharts,
    'hc',
    {
      description: 'Installs a Helm chart, and upgrades the release when this object changes.',
      properties: {
        spec: { type: 'object', properties: chartFields },
        status: { ...status, description: 'The Job, and the conditions Ready, Failed and JobCreated.' },
      },
    },
    {
      subresources: { status: {} },
      additionalPrinterColumns: [
        { name: 'Chart', type: 'string', jsonPath: '.spec.chart' },
        { name: 'Version', type: 'string', jsonPath: '.spec.version' },
        { name: 'TargetNamespace', type: 'string', jsonPath: '.spec.targetNamespace' },
        { name: 'Status', type: 'string', jsonPath: `${ready}.reason` },
        { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        { name: 'Job', type: 'string', jsonPath: '.status.jobName', priority: 1 },
        { name: 'Message', type: 'string', jsonPath: `${ready}.message`, priority: 1 },
      ],
    },
  ),
  definition(helmChartConfigs, 'hcc', {
    description: 'Overrides values of the HelmChart with the same name and namespace.',
    properties: { spec: { type: 'object', properties: configFields } },
  }),
]
