import { expect, test } from 'bun:test'
import { messageOf } from '../../../../../test/lab/failure.ts'
import { provisionedByAnnotation } from '../../../../control/object/volume-match.ts'
import { localPathProvisioner } from '../../../../worker/volume/local-path/provisioner.ts'
import type { SourceContext } from '../source/fill/context.ts'
import { convert } from './requests.ts'

const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ values: ['shop'] }] }] } }
const objects: Record<string, object> = {
  data: { metadata: { uid: 'u' }, spec: { volumeName: 'pv' } },
  pv: {
    metadata: { name: 'pv', annotations: { [provisionedByAnnotation]: localPathProvisioner } },
    spec: { claimRef: { uid: 'u' }, nodeAffinity },
  },
}

test.each([
  ['is awaited', true],
  ['has left the cluster', false],
])("a conversion says that the volume's node %s", async (text, isKnown) => {
  const client = { resource: () => ({ get: async (name: string) => objects[name] }) }
  const clusterVolumes = { list: async () => ({ unanswered: [] }) }
  const peers = { members: () => [] }
  const context = { client, clusterVolumes, peers, isKnown: () => isKnown } as unknown as SourceContext
  const updates = convert(context, { pvc: 'app/data', storageClass: 'replicated' }, new AbortController().signal)
  expect(await messageOf(updates.next())).toContain(`shop ${text}`)
})
