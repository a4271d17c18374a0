/** CRDs for the standard snapshot API. They have all its fields, so that other drivers' controllers can use them too. */
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { JsonSchema } from '../../../../../api/schema/validation/structural/schema.ts'
import { snapshotClasses, snapshotContents, volumeSnapshots } from './kinds.ts'

type Fields = Record<string, JsonSchema>

const text = (description?: string): JsonSchema => ({ type: 'string', description })
const name = (description: string): JsonSchema => ({ ...text(description), minLength: 1 })
const integer = (description: string): JsonSchema => ({ type: 'integer', format: 'int64', description })
const time = (description: string): JsonSchema => ({ ...text(description), format: 'date-time' })
const object = (properties: Fields, ...required: string[]): JsonSchema => ({ type: 'object', properties, required })

function source(fields: Fields): JsonSchema {
  const [first, second] = Object.keys(fields)
  return {
    ...object(fields),
    'x-kubernetes-validations': [
      { rule: `has(self.${first}) != has(self.${second})`, message: `set either ${first} or ${second}` },
      { rule: 'self == oldSelf', message: 'the source cannot be changed' },
    ],
  }
}

const readiness: Fields = {
  readyToUse: { type: 'boolean', description: 'Whether a PVC can be created from the snapshot.' },
  error: object({ message: text('Why the snapshot is not ready.'), time: time('When the error occurred.') }),
}

const policy: Fields = {
  driver: name('The storage driver that holds the data.'),
  deletionPolicy: { ...text('Whether the data is deleted with the VolumeSnapshot.'), enum: ['Delete', 'Retain'] },
}

const snapshot: Fields = {
  spec: object(
    {
      source: source({
        persistentVolumeClaimName: name('The PVC in this namespace of which to take a snapshot.'),
        volumeSnapshotContentName: name('The VolumeSnapshotContent of an existing snapshot.'),
      }),
      volumeSnapshotClassName: name("Default: the default class of the volume's driver."),
    },
    'source',
  ),
  status: object({
    ...readiness,
    boundVolumeSnapshotContentName: text('The VolumeSnapshotContent that describes the data.'),
    creationTime: time('When the snapshot was taken.'),
    restoreSize: { 'x-kubernetes-int-or-string': true, description: 'The least size of a PVC for this snapshot.' },
    volumeGroupSnapshotName: text('The group snapshot that includes this snapshot.'),
  }),
}

const referenceFields = ['apiVersion', 'kind', 'namespace', 'name', 'uid', 'resourceVersion', 'fieldPath']

const content: Fields = {
  spec: object(
    {
      ...policy,
      source: source({
        volumeHandle: name('The volume of which to take a snapshot.'),
        snapshotHandle: name('An existing snapshot.'),
      }),
      sourceVolumeMode: text('Filesystem or Block.'),
      volumeSnapshotClassName: text('The class with which the snapshot was taken.'),
      volumeSnapshotRef: object(Object.fromEntries(referenceFields.map((key) => [key, text()])), 'namespace', 'name'),
    },
    ...Object.keys(policy),
    'source',
    'volumeSnapshotRef',
  ),
  status: object({
    ...readiness,
    snapshotHandle: text("The driver's name for the snapshot."),
    creationTime: integer('When the snapshot was taken, in nanoseconds since 1970.'),
    restoreSize: integer('The least size of a PVC for this snapshot, in bytes.'),
    volumeGroupSnapshotHandle: text('The group snapshot that includes this snapshot.'),
  }),
}

function definitionOf(
  { group, version, resource, kind, namespaced }: ResourceRef,
  shortNames: string[],
  openAPIV3Schema: JsonSchema,
  columns: Record<string, string>,
): CustomResourceDefinition {
  const types: Record<string, string> = { ReadyToUse: 'boolean', Age: 'date' }
  const additionalPrinterColumns = Object.entries({ ...columns, Age: '.metadata.creationTimestamp' }).map(
    ([name, jsonPath]) => ({ name, jsonPath, type: types[name] ?? 'string' }),
  )
  const subresources = openAPIV3Schema.properties?.status ? { status: {} } : undefined
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${resource}.${group}`,
      // Required of every CRD in a group below k8s.io.
      annotations: { 'api-approved.kubernetes.io': 'https://github.com/kubernetes-csi/external-snapshotter' },
    },
    spec: {
      group,
      scope: namespaced ? 'Namespaced' : 'Cluster',
      names: { kind, plural: resource, shortNames },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: { openAPIV3Schema },
          subresources,
          additionalPrinterColumns,
        },
      ],
    },
  } as CustomResourceDefinition
}

export const revision = 1

export const crds: CustomResourceDefinition[] = [
  definitionOf(volumeSnapshots, ['vs'], object(snapshot, 'spec'), {
    ReadyToUse: '.status.readyToUse',
    SourcePVC: '.spec.source.persistentVolumeClaimName',
    RestoreSize: '.status.restoreSize',
    SnapshotClass: '.spec.volumeSnapshotClassName',
    SnapshotContent: '.status.boundVolumeSnapshotContentName',
  }),
  definitionOf(snapshotContents, ['vsc', 'vscs'], object(content, 'spec'), {
    ReadyToUse: '.status.readyToUse',
    DeletionPolicy: '.spec.deletionPolicy',
    Driver: '.spec.driver',
    VolumeSnapshot: '.spec.volumeSnapshotRef.name',
    VolumeSnapshotNamespace: '.spec.volumeSnapshotRef.namespace',
  }),
  definitionOf(
    snapshotClasses,
    ['vsclass', 'vsclasses'],
    object({ ...policy, parameters: { type: 'object', additionalProperties: text() } }, ...Object.keys(policy)),
    { Driver: '.driver', DeletionPolicy: '.deletionPolicy' },
  ),
]
