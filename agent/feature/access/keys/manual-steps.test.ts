import { expect, test } from 'bun:test'
import { createKeyring } from '../../../../mesh/identity/keyring.ts'
import type { Rotation } from '../../../../mesh/identity/keys/rotation-record.ts'
import { rotated } from '../../../../mesh/identity/test/rotated-keyring.ts'
import { manualSteps } from './manual-steps.ts'
import type { Needs } from './needs.ts'

const exposure = { sinceMs: 0, stolen: [], orderedOn: '' }
const [beforeMs, completedMs, afterMs] = [1000, 2000, 3000]
const stolenData = { user: 'shop', password: 'old' }

/** The steps when a Secret has been written again after the rotation. */
async function stepsAfter({ data = {}, field = 'f:data', recoveryPublicKey = 'first' }): Promise<string[]> {
  const managedFields = [{ time: new Date(afterMs).toISOString(), fieldsV1: { [field]: {} } }]
  const creationTimestamp = new Date(beforeMs).toISOString()
  const secret = { metadata: { namespace: 'shop', name: 'db', creationTimestamp, managedFields }, data }
  const history = async () => [
    { timeMs: afterMs, value: Buffer.from(JSON.stringify(secret)) },
    { timeMs: beforeMs, value: Buffer.from(JSON.stringify({ data: stolenData })) },
  ]
  const first = { ...(await createKeyring('shop', 0)), recoveryPublicKey: 'first' }
  const node = {
    liveKeyring: { current: await rotated(first, { recoveryPublicKey }) },
    cluster: { membership: { nodes: [] }, apiStore: { history } },
    userCertificates: { suspended: () => [], overview: () => ({ certificates: [] }) },
    localApi: { registry: { view: () => ({ list: () => [secret] }) } },
  }
  const rotation = { number: 2, completedMs, recoveryPublicKey } as Rotation
  return (await manualSteps(node as unknown as Needs, rotation, exposure)).map(({ code }) => code)
}

test('a Secret stays listed when only a label or a further key was written', async () => {
  expect(await stepsAfter({ data: stolenData })).toContain('secrets')
  expect(await stepsAfter({ data: { ...stolenData, port: '5432' } })).toContain('secrets')
})

test.each(['f:data', 'f:stringData'])('a Secret leaves the list when a value is replaced through %s', async (field) => {
  expect(await stepsAfter({ data: { ...stolenData, password: 'new' }, field })).not.toContain('secrets')
})

test('the recovery key is listed unless this rotation replaced it', async () => {
  expect(await stepsAfter({})).toContain('recovery-key')
  expect(await stepsAfter({ recoveryPublicKey: 'second' })).not.toContain('recovery-key')
})
