import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'
import * as typed from '../../../framework/object-work/status-schema.ts'
import {
  count,
  spec as deploymentSpec,
  open,
  progressFields,
  rolloutCrd,
  statusSchema,
  text,
  values,
} from './definition.ts'
import {
  defaultDeadlineSeconds,
  defaultWaveSize,
  type SiteStackSpec,
  type StackChart,
  siteStacks,
} from './shared/stack.ts'

const { siteSelector, firstSites, overrides } = deploymentSpec.properties!

/** Admission checks the types. */
const typedValues = (description: string): JsonSchema => ({
  ...values(description),
  additionalProperties: { 'x-kubernetes-preserve-unknown-fields': true },
})

const chart: Record<keyof StackChart, JsonSchema> = {
  ref: text('The chart in a registry, as oci://HOST/PATH@sha256:DIGEST.'),
  content: text('The archive in base64, instead of ref.'),
  values: open("The chart's values. $(NAME) in a string stands for an entry of spec.values."),
  pullSecret: text('A Secret with .dockerconfigjson, in the namespace skein-stack-STACK.'),
  ca: text("The registry's CA certificates in PEM format."),
  plainHTTP: { type: 'boolean', description: 'Use HTTP for the registry.' },
}

const properties: Record<keyof SiteStackSpec, JsonSchema> = {
  siteSelector: siteSelector!,
  firstSites: firstSites!,
  chart: { type: 'object', description: 'The Helm chart to install.', properties: chart },
  manifests: text('YAML documents, instead of a chart. $(NAME) in a string stands for an entry of spec.values.'),
  values: typedValues("Text, numbers or booleans for $(NAME). A Site's value of the same name replaces the one here."),
  overrides: {
    ...overrides,
    items: {
      type: 'object',
      required: ['site'],
      properties: {
        site: text('The name of the Site.'),
        values: typedValues('Values for $(NAME) in this site.'),
        chartValues: open('Merged over spec.chart.values in this site.'),
      },
    },
  },
  secrets: {
    type: 'array',
    description: 'Secrets to copy from the namespace skein-stack-STACK into each site.',
    maxItems: 32,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['name'],
    items: {
      type: 'object',
      required: ['name'],
      properties: {
        name: { ...text('The name of the copy.'), maxLength: 253, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$' },
        from: { ...text('The name of the original, which may contain $(SKEIN_SITE). Default: name.'), maxLength: 253 },
      },
    },
  },
  maxWaveSize: { ...count('The most sites that are updated together.'), minimum: 1, default: defaultWaveSize },
  progressDeadlineSeconds: {
    ...count('A site that is not ready after this time has failed. Also the pause between two waves of a removal.'),
    minimum: 1,
    default: defaultDeadlineSeconds,
  },
  revision: count(
    'Change this number to install the stack again in all sites, which undoes changes that were made there.',
  ),
  paused: { type: 'boolean', description: 'No further site is installed, updated or stopped while this is set.' },
}

const sites = typed.listOf(typed.fieldsOf<Record<string, unknown>>({ ...progressFields, namespace: typed.text }))

export const revision = 2
export const crds: CustomResourceDefinition[] = [
  rolloutCrd(siteStacks, {
    description: 'Installs a Helm chart or manifests in each selected site, and rolls changes out in waves.',
    spec: { type: 'object', properties },
    status: { ...statusSchema, properties: { ...statusSchema.properties, sites } },
  }),
]
