import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { JsonSchema } from '../../../../api/schema/validation/structural/schema.ts'
import * as typed from '../../../framework/object-work/status-schema.ts'
import { type SiteDeploymentStatus, type SiteProgress, siteDeployments } from './shared/kind.ts'

export const text = (description: string): JsonSchema => ({ type: 'string', description })
export const count = (description: string): JsonSchema => ({
  type: 'integer',
  format: 'int32',
  minimum: 0,
  description,
})
export const values = (description: string): JsonSchema => ({
  type: 'object',
  additionalProperties: { type: 'string', maxLength: 4096 },
  maxProperties: 100,
  description,
})
/** `validation.ts` checks these fields with the rules of a Deployment. */
export const open = (description: string): JsonSchema => ({
  type: 'object',
  'x-kubernetes-preserve-unknown-fields': true,
  description,
})

export const spec: JsonSchema = {
  type: 'object',
  required: ['template'],
  properties: {
    siteSelector: open('A label selector for Sites. Default: all sites.'),
    replicas: { ...count('The number of pods in each site.'), default: 1 },
    template: open(
      'As in a Deployment. $(SKEIN_SITE) in the name of a ConfigMap, Secret or PVC is the name of the site.',
    ),
    strategy: open('How pods are replaced within a site, as in a Deployment.'),
    minReadySeconds: count('As in a Deployment. The next site waits this long too.'),
    progressDeadlineSeconds: count('A site that makes no progress for this long has failed. Default 600.'),
    values: values("Environment variables of all containers. A Site's value of the same name replaces the one here."),
    overrides: {
      type: 'array',
      description: 'Exceptions for single sites.',
      maxItems: 1000,
      'x-kubernetes-list-type': 'map',
      'x-kubernetes-list-map-keys': ['site'],
      items: {
        type: 'object',
        required: ['site'],
        properties: {
          site: text('The name of the Site.'),
          replicas: count('The number of pods in this site.'),
          values: values('Environment variables in this site.'),
        },
      },
    },
    firstSites: {
      type: 'array',
      description: 'These sites are updated first, in this order. The others follow by name.',
      maxItems: 1000,
      items: { type: 'string' },
    },
    paused: { type: 'boolean', description: 'No Deployment is created, updated or deleted while this is set.' },
  },
}

export const progressFields = { site: typed.text, phase: typed.text, updated: typed.flag, message: typed.text }

export const statusSchema: JsonSchema = typed.fieldsOf<SiteDeploymentStatus>({
  observedGeneration: typed.integer,
  phase: typed.text,
  message: typed.text,
  selectedSites: typed.integer,
  readySites: typed.integer,
  sites: typed.listOf(typed.fieldsOf<Omit<SiteProgress, 'namespace'>>(progressFields)),
  conditions: typed.conditions,
})

interface RolloutKind {
  description: string
  spec: JsonSchema
  status: JsonSchema
  shortNames?: string[]
}

export const rolloutCrd = (
  { group, version, resource, kind, namespaced }: ResourceRef,
  { description, spec, status, shortNames }: RolloutKind,
): CustomResourceDefinition =>
  ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      scope: namespaced ? 'Namespaced' : 'Cluster',
      names: { kind, plural: resource, singular: kind.toLowerCase(), ...(shortNames && { shortNames }) },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources: { status: {} },
          additionalPrinterColumns: [
            { name: 'Sites', type: 'integer', jsonPath: '.status.selectedSites' },
            { name: 'Ready', type: 'integer', jsonPath: '.status.readySites' },
            { name: 'Status', type: 'string', jsonPath: '.status.phase' },
            { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
            { name: 'Message', type: 'string', jsonPath: '.status.message', priority: 1 },
          ],
          schema: {
            openAPIV3Schema: {
              type: 'object',
              description,
              required: ['spec'],
              properties: {
                spec,
                status: { ...status, description: 'The progress of the rollout, in total and for each site.' },
              },
            },
          },
        },
      ],
    },
  }) as CustomResourceDefinition

export const revision = 2
export const crds = [
  rolloutCrd(siteDeployments, {
    description: 'Runs a number of replicas in each selected site, and rolls changes out site by site.',
    spec,
    status: statusSchema,
    shortNames: ['sitedeploy'],
  }),
]
