import { expect, test } from 'bun:test'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../api/schema/generated/types/core-v1.ts'
import { nameOf } from '../../object/meta.ts'
import { findVolume } from '../../object/volume-match.ts'
import { neverBound, planClaim, statusIn, unbound, type VolumeView, volumePhase } from './binding.ts'

// Expectations from pkg/controller/volume/persistentvolume/{binder,index}_test.go.

const volume = (
  name: string,
  storage: string,
  extra: Partial<PersistentVolume['spec']> = {},
  phase = 'Available',
): PersistentVolume => ({
  metadata: { name, uid: name },
  spec: { capacity: { storage }, accessModes: ['ReadWriteOnce'], storageClassName: 'c', ...extra },
  status: { phase },
})

const claim = (extra: Partial<PersistentVolumeClaim['spec']> = {}): PersistentVolumeClaim => ({
  metadata: { name: 'data', namespace: 'default', uid: 'claim' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '2Gi' } },
    storageClassName: 'c',
    ...extra,
  },
})

const ref = { name: 'data', namespace: 'default' }

test.each<[string, PersistentVolume[], string | undefined]>([
  ['the smallest that is large enough', [volume('a', '1Gi'), volume('b', '5Gi'), volume('d', '3Gi')], 'd'],
  ['none is large enough', [volume('a', '1Gi')], undefined],
  ['of the same class', [volume('a', '2Gi', { storageClassName: 'other' })], undefined],
  ['with the access mode', [volume('a', '2Gi', { accessModes: ['ReadOnlyMany'] })], undefined],
  ['of the same volume mode', [volume('a', '2Gi', { volumeMode: 'Block' })], undefined],
  ['the one set aside for it', [volume('a', '2Gi'), volume('b', '9Gi', { claimRef: ref })], 'b'],
  ['not one of another claim', [volume('a', '2Gi', { claimRef: { ...ref, name: 'other' } })], undefined],
  [
    'not one left by a claim of its name',
    [volume('a', '2Gi', { claimRef: { ...ref, uid: 'old' } }, 'Released')],
    undefined,
  ],
])('found: %s', (_, volumes, expected) => {
  expect(findVolume(claim(), volumes)?.metadata?.name).toBe(expected)
})

test('claim and volume bind in steps, whichever is interrupted', () => {
  let [left, right] = [claim(), volume('a', '2Gi')]
  const steps: string[] = []
  for (let i = 0; i < 10; i++) {
    const view: VolumeView = { volumes: [right], volume: (name) => (name === 'a' ? right : undefined), classes: [] }
    const plan = planClaim(left, view)
    if (plan.volume) right = plan.volume
    if (plan.volumePhase) right = { ...right, status: { phase: plan.volumePhase.phase } }
    if (plan.claim) left = plan.claim
    if (plan.claimStatus) left = { ...left, status: plan.claimStatus }
    steps.push(Object.keys(plan).join(' '))
  }
  expect(steps.filter((step) => step !== '')).toEqual(['volume', 'volumePhase', 'claim', 'claimStatus'])
  expect(right.spec?.claimRef).toMatchObject({ ...ref, uid: 'claim' })
  expect(left).toMatchObject({ spec: { volumeName: 'a' }, status: { phase: 'Bound', capacity: { storage: '2Gi' } } })
  expect(volumePhase(right, () => left)).toBe('Bound')
  expect(volumePhase(right, () => undefined)).toBe('Released')
  const lost = planClaim(left, { volumes: [], volume: () => undefined, classes: [] })
  expect([lost.claimStatus?.phase, lost.event?.reason]).toEqual(['Lost', 'ClaimLost'])
})

test('a claim waits for its first consumer, then for its provisioner', () => {
  const classes = [{ metadata: { name: 'c' }, provisioner: 'x.io/p', volumeBindingMode: 'WaitForFirstConsumer' }]
  const view: VolumeView = { volumes: [volume('a', '2Gi')], volume: () => undefined, classes }
  expect(planClaim(claim(), view).event?.reason).toBe('WaitForFirstConsumer')
  const chosen = claim()
  chosen.metadata!.annotations = { 'volume.kubernetes.io/selected-node': 'n' }
  const asked = planClaim(chosen, { ...view, volumes: [] }).claim
  expect(asked?.metadata?.annotations).toMatchObject({ 'volume.kubernetes.io/storage-provisioner': 'x.io/p' })
  expect(planClaim(asked!, { ...view, volumes: [] }).event?.reason).toBe('ExternalProvisioning')
})

test('a class of folders waits for a consumer although it does not say so', () => {
  const plan = (provisioner: string) => {
    const classes = [{ metadata: { name: 'c' }, provisioner, volumeBindingMode: 'Immediate' }]
    return planClaim(claim(), { volumes: [], volume: () => undefined, classes })
  }
  expect(plan('skein/local-path').event?.reason).toBe('WaitForFirstConsumer')
  expect(plan('example.com/disks').claim?.metadata?.annotations).toBeDefined()
})

test('a claim without a class gets the default one; an empty name means none', () => {
  const isDefault = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const classes = [{ metadata: { name: 'std', annotations: isDefault }, provisioner: 'x.io/p' }]
  const view: VolumeView = { volumes: [], volume: () => undefined, classes }
  expect(planClaim(claim({ storageClassName: undefined }), view).claim?.spec?.storageClassName).toBe('std')
  expect(planClaim(claim({ storageClassName: '' }), view).event?.reason).toBe('FailedBinding')
  expect(nameOf(claim())).toBe('data')
})

test('a claim without a class that names a volume gets the class of that, unless it has none', () => {
  const isDefault = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const classes = [{ metadata: { name: 'c', annotations: isDefault }, provisioner: 'x.io/p' }]
  const unclassed = claim({ storageClassName: undefined, volumeName: 'a' })
  const planFor = (named: PersistentVolume, asking = unclassed) =>
    planClaim(asking, { volumes: [named], volume: () => named, classes })
  const classed = planFor(volume('a', '2Gi')).claim
  expect(classed?.spec?.storageClassName).toBe('c')
  expect(planFor(volume('a', '2Gi'), classed).volume?.spec?.claimRef?.uid).toBe('claim')
  expect(planFor(volume('a', '2Gi', { storageClassName: '' })).volume?.spec?.claimRef?.uid).toBe('claim')
  const other = planFor(volume('a', '2Gi', { storageClassName: 'other' })).claim
  expect(other?.spec?.storageClassName).toBe('other')
})

test('a volume that was set aside for a claim is taken whatever its class, and free when the claim has another', () => {
  const aside = volume('b', '9Gi', { claimRef: ref, storageClassName: '' })
  expect(findVolume(claim(), [volume('a', '2Gi'), aside])?.metadata?.name).toBe('b')
  const owner = { ...ref, uid: 'claim' }
  const elsewhere = claim({ volumeName: 'a' })
  const byHand = volume('b', '2Gi', { claimRef: owner })
  expect(unbound(byHand, elsewhere)?.spec?.claimRef).toEqual(ref)
  const byController = {
    ...byHand,
    metadata: { name: 'b', annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } },
  }
  expect(unbound(byController, elsewhere)?.spec).not.toHaveProperty('claimRef')
  expect(unbound(byController, claim({ volumeName: 'b' }))).toBeUndefined()
  expect(unbound(byController, claim())).toBeUndefined()
  const made = { 'pv.kubernetes.io/provisioned-by': 'x.io/p' }
  const surplus = volume('b', '2Gi', { claimRef: owner, persistentVolumeReclaimPolicy: 'Delete' }, 'Bound')
  surplus.metadata!.annotations = made
  expect(unbound(surplus, elsewhere)).toBeUndefined()
  expect(volumePhase(surplus, () => elsewhere)).toBe('Bound')
})

test('a claim grows where its volume is a folder of a node; for others it waits for their resizer', () => {
  const grown = claim({ volumeName: 'a', resources: { requests: { storage: '3Gi' } } })
  grown.metadata!.annotations = { 'pv.kubernetes.io/bind-completed': 'yes' }
  grown.status = { phase: 'Bound', capacity: { storage: '2Gi' } }
  const bound = volume('a', '2Gi', { claimRef: { ...ref, uid: 'claim' } }, 'Bound')
  const planFor = (named: PersistentVolume) => planClaim(grown, { volumes: [named], volume: () => named, classes: [] })
  expect(planFor(bound)).toMatchObject({ event: { reason: 'ExternalExpanding' } })
  bound.metadata!.annotations = { 'pv.kubernetes.io/provisioned-by': 'skein/local-path' }
  const larger = planFor(bound).volume!
  expect(larger.spec?.capacity).toEqual({ storage: '3Gi' })
  expect(planFor(larger).claimStatus?.capacity).toEqual({ storage: '3Gi' })
})

test('a volume that is released without having been bound says so, until it is bound', () => {
  const bound = volume('a', '2Gi', {}, 'Bound')
  expect(statusIn(bound, 'Released')).toEqual({ phase: 'Released' })
  const status = statusIn(volume('a', '2Gi', {}, 'Pending'), 'Released')
  expect(status).toMatchObject({ phase: 'Released', reason: neverBound })
  expect(statusIn({ ...bound, status }, 'Bound')).toEqual({ phase: 'Bound' })
})
